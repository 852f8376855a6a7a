import { object, oneOf, string, type Schema } from "../../kubernetes/crd-schema";

export const releasePolicy = oneOf(
  "What becomes of the backend's bucket: Retain keeps it, Delete destroys it with its content.",
  ["Retain", "Delete"],
  "Retain",
);

export const message = string("Reason of the phase, for people.");

export const conditions: Schema = {
  type: "array",
  description: "Conditions of the object.",
  items: object(
    {
      type: string("Type of the condition."),
      status: oneOf("State of the condition.", ["True", "False", "Unknown"]),
      reason: string("Reason of the last change, in one word."),
      message: string("Reason of the last change, for people."),
      lastTransitionTime: string("When the state changed last.", { format: "date-time" }),
      observedGeneration: {
        type: "integer",
        format: "int64",
        description: "Generation of the object that the condition is about.",
      },
    },
    ["type", "status"],
  ),
  "x-kubernetes-list-type": "map",
  "x-kubernetes-list-map-keys": ["type"],
};

export const signatureVersion = oneOf("Version of the signatures of requests.", ["V2", "V4"]);
