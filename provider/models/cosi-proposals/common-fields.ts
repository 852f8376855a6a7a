import { object, oneOf, string, type Schema } from "../../kubernetes/crd-schema";

export const releasePolicy = oneOf(
  "Whether the backend bucket and its data are retained or deleted: Retain or Delete.",
  ["Retain", "Delete"],
  "Retain",
);

export const message = string("Human-readable details of the phase.");

export const conditions: Schema = {
  type: "array",
  description: "Conditions of the object.",
  items: object(
    {
      type: string("Type of the condition."),
      status: oneOf("State of the condition.", ["True", "False", "Unknown"]),
      reason: string("CamelCase reason for the last transition."),
      message: string("Human-readable details of the last transition."),
      lastTransitionTime: string("Time of the last transition.", { format: "date-time" }),
      observedGeneration: {
        type: "integer",
        format: "int64",
        description: "Generation that the condition is based on.",
      },
    },
    ["type", "status"],
  ),
  "x-kubernetes-list-type": "map",
  "x-kubernetes-list-map-keys": ["type"],
};

export const signatureVersion = oneOf("S3 signature version.", ["V2", "V4"]);
