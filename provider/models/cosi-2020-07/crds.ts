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
import { accessModeNames } from "./specs";

/** The proposal writes `azureBlob` on requests and Buckets, and `azureblob` on classes. Every kind accepts both. */
const protocolNames = [...apiProtocols, "azureblob"];

const provisioner = string(
  "Driver, as <provisioner-namespace>/<provisioner-name>: ceph-rgw-provisioning/ceph-rgw.cosi.ceph.com.",
  { pattern: "^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?/[^/\\s]{1,253}$" },
);
const anonymousAccessMode = oneOf(
  "Anonymous access: private, ro, wo or rw. publicRead means ro, and publicReadWrite means rw.",
  accessModeNames,
  "private",
);
const parameters = stringMap("Parameters for the driver. Keys with the prefix cosi.io/ are reserved.");

const namespaces = (description: string): Schema => ({
  type: "array",
  description,
  items: object(
    {
      name: string("Name of the Namespace.", { minLength: 1 }),
      uid: string("UID of the Namespace. A recreated Namespace does not match."),
    },
    ["name"],
  ),
});

const exactlyOne = (one: string, other: string): Rule => ({
  rule: `has(self.${one}) != has(self.${other})`,
  message: `exactly one of ${one} and ${other} must be set`,
});

/** Members of a Bucket's `protocol`. Source: COSI proposal of 2020-07-08, Bucket, `protocol`. */
const protocolMembers = {
  azureBlob: object(
    {
      containerName: string("Name of the container in the backend.", notEmpty),
      storageAccount: string("Storage account of the container."),
    },
    ["containerName"],
  ),
  s3: object(
    {
      endpoint: string("Endpoint of the object store."),
      bucketName: string("Name of the bucket in the backend.", notEmpty),
      region: string("Region of the bucket."),
      signatureVersion,
    },
    ["bucketName"],
  ),
  gcs: object(
    {
      bucketName: string("Name of the bucket in the backend.", notEmpty),
      privateKeyName: string("Name of the private key."),
      projectId: string("Project of the bucket."),
      serviceAccount: string("Service account of the bucket."),
    },
    ["bucketName"],
  ),
} as const satisfies Record<ApiProtocol, Schema>;

const isFilled = (member: ApiProtocol, ...signatures: string[]): Rule => ({
  rule: `has(self.${member}) == (self.protocolSignature in [${signatures.map((name) => `'${name}'`).join(", ")}])`,
  message: `${member} must be set if and only if protocolSignature is ${signatures.join(" or ")}`,
});

const otherGroup = "july.cosi.io";

/** The six CRDs. They enforce the proposal's required fields, values and defaults for every client. */
export function crdsFor(group: string): readonly CustomResourceDefinition[] {
  const kinds = kindsOf(group);
  return [
    defineCrd(group, {
      kind: kinds.bucket,
      scope: "Cluster",
      conflictingCrd: conflictingCrd("2020-07-08", "Bucket", otherGroup),
      fields: {
        spec: object(
          {
            provisioner,
            releasePolicy,
            anonymousAccessMode,
            bucketClassName: string(
              "Name of the BucketClass. Absent if an administrator created the Bucket.",
            ),
            bindings: stringList("Bound accesses, as <BucketAccess>:<namespace>/<BucketRequest>.", {
              "x-kubernetes-list-type": "set",
            }),
            permittedNamespaces: namespaces(
              "Namespaces whose BucketRequests may bind to the Bucket; an empty list permits none.",
            ),
            protocol: object(
              {
                protocolSignature: oneOf(
                  "Protocol of the bucket. Selects one of the protocol fields.",
                  protocolNames,
                ),
                ...protocolMembers,
              },
              ["protocolSignature"],
              {
                "x-kubernetes-validations": [
                  isFilled("azureBlob", "azureBlob", "azureblob"),
                  isFilled("s3", "s3"),
                  isFilled("gcs", "gcs"),
                ],
              },
            ),
            parameters,
          },
          ["provisioner", "permittedNamespaces", "protocol"],
        ),
        status: object({
          message,
          phase: oneOf("State of the Bucket.", ["Creating", "Bound", "Deleting", "Deleted", "Released"]),
          conditions,
        }),
      },
      required: ["spec"],
      columns: [
        column("Provisioner", ".spec.provisioner"),
        column("Protocol", ".spec.protocol.protocolSignature"),
        column("Policy", ".spec.releasePolicy"),
        column("Phase", ".status.phase"),
      ],
    }),
    defineCrd(group, {
      kind: kinds.bucketClass,
      scope: "Cluster",
      conflictingCrd: conflictingCrd("2020-07-08", "BucketClass", otherGroup),
      fields: {
        provisioner,
        protocol: oneOf("Protocol of the buckets.", protocolNames),
        isDefaultBucketClass: {
          type: "boolean",
          description: "Makes this the default class of its protocol. Each protocol can have one.",
          default: false,
        },
        anonymousAccessMode,
        additionalPermittedNamespaces: namespaces(
          "Additional namespaces whose BucketRequests may bind to the Buckets.",
        ),
        releasePolicy,
        parameters,
      },
      required: ["provisioner", "protocol"],
      columns: [
        column("Provisioner", ".provisioner"),
        column("Protocol", ".protocol"),
        column("Policy", ".releasePolicy"),
        column("Default", ".isDefaultBucketClass", "boolean"),
      ],
    }),
    defineCrd(group, {
      kind: kinds.bucketRequest,
      scope: "Namespaced",
      fields: {
        spec: object(
          {
            protocol: oneOf("Protocol of the bucket.", protocolNames),
            bucketPrefix: string("Name prefix of a new bucket. Ignored if bucketInstanceName is set."),
            bucketClassName: string("BucketClass of a new bucket. Defaults to the protocol's default class."),
            secretName: string("Secret in the same namespace with credentials for the driver."),
            bucketInstanceName: string("Name of the bound Bucket. Set it to use an existing Bucket."),
          },
          ["protocol"],
        ),
        status: object({
          phase: string("State of the request: Creating, Bound, Deleting, Deleted, or an error (Err…).", {
            pattern: "^(Creating|Bound|Deleting|Deleted|Err[A-Za-z]+)$",
          }),
          conditions,
        }),
      },
      required: ["spec"],
      columns: [
        column("Protocol", ".spec.protocol"),
        column("Class", ".spec.bucketClassName"),
        column("Bucket", ".spec.bucketInstanceName"),
        column("Phase", ".status.phase"),
      ],
    }),
    defineCrd(group, {
      kind: kinds.bucketAccess,
      scope: "Cluster",
      fields: {
        spec: object(
          {
            bucketAccessRequestName: string("Name of the BucketAccessRequest.", notEmpty),
            bucketAccessRequestNamespace: string("Namespace of the BucketAccessRequest.", notEmpty),
            serviceAccountName: string(
              "ServiceAccount of the request. Absent if the request uses a Secret.",
              notEmpty,
            ),
            accessSecretName: string(
              "Secret with the credentials, in the provisioner's namespace.",
              notEmpty,
            ),
            provisioner,
            parameters,
          },
          ["bucketAccessRequestName", "bucketAccessRequestNamespace", "provisioner"],
          { "x-kubernetes-validations": [exactlyOne("serviceAccountName", "accessSecretName")] },
        ),
        status: object({
          message,
          phase: oneOf("State of the access.", ["Bound", "Released", "Failed", "Retrying"]),
        }),
      },
      required: ["spec"],
      columns: [
        column("Provisioner", ".spec.provisioner"),
        column("Namespace", ".spec.bucketAccessRequestNamespace"),
        column("Request", ".spec.bucketAccessRequestName"),
        column("Phase", ".status.phase"),
      ],
    }),
    defineCrd(group, {
      kind: kinds.bucketAccessClass,
      scope: "Cluster",
      fields: {
        provisioner,
        protocol: oneOf("Protocol of the Buckets that the class is for.", protocolNames),
        policyActions: object({
          allow: stringList("Allowed actions, as the provisioner names them."),
          deny: stringList("Denied actions, as the provisioner names them."),
        }),
        parameters,
      },
      required: ["provisioner", "protocol"],
      columns: [column("Provisioner", ".provisioner"), column("Protocol", ".protocol")],
    }),
    defineCrd(group, {
      kind: kinds.bucketAccessRequest,
      scope: "Namespaced",
      fields: {
        spec: object(
          {
            serviceAccountName: string("ServiceAccount in the same namespace that gets access.", notEmpty),
            accessSecretName: string(
              "Secret in the same namespace that the credentials are written to.",
              notEmpty,
            ),
            bucketInstance: string("Name of the Bucket to access.", notEmpty),
            bucketAccessClassName: string(
              "Name of the BucketAccessClass that defines the permissions.",
              notEmpty,
            ),
            bucketAccessName: string("Name of the bound BucketAccess. Set during binding."),
          },
          ["bucketInstance", "bucketAccessClassName"],
          { "x-kubernetes-validations": [exactlyOne("serviceAccountName", "accessSecretName")] },
        ),
        status: object({
          message,
          phase: oneOf("State of the request.", ["Pending", "Bound", "Deleting", "Failed"]),
        }),
      },
      required: ["spec"],
      columns: [
        column("Bucket", ".spec.bucketInstance"),
        column("Class", ".spec.bucketAccessClassName"),
        column("Secret", ".spec.accessSecretName"),
        column("Phase", ".status.phase"),
      ],
    }),
  ];
}
