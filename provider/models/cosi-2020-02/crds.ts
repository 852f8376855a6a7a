import type { CustomResourceDefinition } from "../../kubernetes/crd";
import {
  notEmpty,
  column,
  defineCrd,
  object,
  oneOf,
  string,
  stringMap,
  stringList,
  type Rule,
  type Schema,
} from "../../kubernetes/crd-schema";
import { conditions, message, releasePolicy, signatureVersion } from "../cosi-proposals/common-fields";
import { conflictingCrd } from "../cosi-proposals/crd-conflicts";
import { apiProtocols, type ApiProtocol } from "../cosi-proposals/protocols";
import { kindsOf } from "./kinds";
import { protocolBlocks } from "./specs";

const otherGroup = "february.cosi.io";

const accessMode = oneOf(
  "Permissions of the credentials: ro (read), wo (write) or rw (both).",
  ["ro", "wo", "rw"],
  "rw",
);
const parameters = stringMap("Parameters that are passed to the driver unchanged.");

const secretRef = (description: string): Schema =>
  object(
    {
      name: string("Name of the Secret.", notEmpty),
      namespace: string("Namespace of the Secret.", notEmpty),
    },
    ["name", "namespace"],
    { description },
  );

/** Blocks of a BucketContent. Source: COSI proposal of 2020-02-27, BucketContent. */
const blocks: Readonly<Record<ApiProtocol, Schema>> = {
  azureBlob: object({
    storageAccountName: string("Storage account of the container."),
    accountKey: string("Always empty. The key is in the Secret that secretRef names."),
    containerName: string("Name of the container in the backend."),
  }),
  s3: object({
    endpoint: string("Endpoint of the object store."),
    accessKeyId: string("ID of the issued access key."),
    bucketName: string("Name of the bucket in the backend."),
    region: string("Region of the bucket."),
    signatureVersion,
    userName: string("User that owns the key."),
  }),
  gcs: object({
    bucketName: string("Name of the bucket in the backend."),
    privateKeyName: string("Name of the issued private key."),
    projectId: string("Project of the bucket."),
    serviceAccount: string("Service account that owns the key."),
  }),
};

const hasIdentifier = "has(self.bucketIdentifier) && size(self.bucketIdentifier) > 0";

/** Valid field combinations. Source: COSI proposal of 2020-02-27, Determining Case from BucketClass. */
const classRules: readonly Rule[] = [
  {
    rule: "has(self.provisioner) || has(self.secretRef)",
    message: "provisioner is required unless secretRef is set for a static bucket",
  },
  {
    rule: `!has(self.secretRef) || (${hasIdentifier})`,
    message: "secretRef requires bucketIdentifier, which identifies the static bucket",
  },
  {
    rule: `!(${hasIdentifier}) || self.releasePolicy == 'Retain'`,
    message: "releasePolicy must be Retain when bucketIdentifier names an existing bucket",
  },
  {
    rule: `!(${hasIdentifier}) || has(self.secretRef) || 'bucketName' in self.bucketIdentifier || 'containerName' in self.bucketIdentifier`,
    message: "bucketIdentifier must contain bucketName or containerName",
  },
];

/** The three CRDs. They enforce the proposal's required fields, values and defaults for every client. */
export function crdsFor(group: string): readonly CustomResourceDefinition[] {
  const kinds = kindsOf(group);
  return [
    defineCrd(group, {
      kind: kinds.bucket,
      scope: "Namespaced",
      conflictingCrd: conflictingCrd("2020-02-27", "Bucket", otherGroup),
      fields: {
        spec: object(
          {
            requestProtocol: oneOf("Protocol for which the app gets credentials.", apiProtocols),
            bucketPrefix: string("Name prefix of a new bucket."),
            bucketClassName: string("Name of the BucketClass.", notEmpty),
            secretName: string("Secret in the same namespace that the credentials are written to."),
          },
          ["requestProtocol", "bucketClassName"],
        ),
        status: object({
          bucketContentName: string("Name of the bound BucketContent."),
          phase: oneOf("State of the Bucket.", ["Pending", "Bound"]),
          conditions,
        }),
      },
      required: ["spec"],
      columns: [
        column("Protocol", ".spec.requestProtocol"),
        column("Class", ".spec.bucketClassName"),
        column("Content", ".status.bucketContentName"),
        column("Secret", ".spec.secretName"),
        column("Phase", ".status.phase"),
      ],
    }),
    defineCrd(group, {
      kind: kinds.bucketContent,
      scope: "Cluster",
      fields: {
        spec: object(
          {
            provisioner: string("Name of the driver. Optional for a static bucket.", notEmpty),
            releasePolicy,
            accessMode,
            bucketClassName: string("Name of the BucketClass.", notEmpty),
            protocol: oneOf("Protocol of the bucket. Selects one of the protocol fields.", apiProtocols),
            bucketRef: object(
              {
                name: string("Name of the Bucket.", notEmpty),
                namespace: string("Namespace of the Bucket.", notEmpty),
                uuid: string("UID of the Bucket. A recreated Bucket does not match.", notEmpty),
                resourceVersion: string("Version of the Bucket when it was bound."),
              },
              ["name", "namespace", "uuid"],
              { description: "The bound Bucket." },
            ),
            secretRef: secretRef("Source Secret, which is copied to the application's namespace."),
            ...Object.fromEntries(
              apiProtocols.map((protocol) => [protocolBlocks[protocol], blocks[protocol]]),
            ),
            parameters,
          },
          ["bucketClassName", "protocol"],
        ),
        status: object({
          message,
          phase: oneOf("State of the BucketContent.", ["Ready", "Bound", "Released", "Failed", "Retrying"]),
          conditions,
        }),
      },
      required: ["spec"],
      columns: [
        column("Provisioner", ".spec.provisioner"),
        column("Protocol", ".spec.protocol"),
        column("Policy", ".spec.releasePolicy"),
        column("Namespace", ".spec.bucketRef.namespace"),
        column("Bucket", ".spec.bucketRef.name"),
        column("Phase", ".status.phase"),
      ],
    }),
    defineCrd(group, {
      kind: kinds.bucketClass,
      scope: "Cluster",
      conflictingCrd: conflictingCrd("2020-02-27", "BucketClass", otherGroup),
      fields: {
        provisioner: string(
          "Name of the driver. A class without one is static and requires secretRef.",
          notEmpty,
        ),
        supportedProtocols: stringList("Protocols of the object store: s3, gcs, azureBlob, or others.", {
          items: { type: "string", minLength: 1 },
          minItems: 1,
        }),
        accessMode,
        releasePolicy,
        bucketIdentifier: stringMap(
          "Identifies an existing bucket by the protocol fields of a BucketContent and by driver parameters. " +
            "Omit it for new buckets.",
        ),
        secretRef: secretRef("Secret with the credentials of a static bucket. No driver is called."),
        parameters,
      },
      required: ["supportedProtocols"],
      columns: [
        column("Provisioner", ".provisioner"),
        column("Protocols", ".supportedProtocols"),
        column("Access", ".accessMode"),
        column("Policy", ".releasePolicy"),
      ],
      rules: classRules,
    }),
  ];
}
