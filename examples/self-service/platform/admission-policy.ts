// COSI v0.2.2 binds any Bucket that a claim names in existingBucketName, and deletes it with that claim.
// Every cluster that teams share needs this policy. In v1alpha2, it keeps a team from binding a Bucket before you do.
import * as k8s from "@pulumi/kubernetes";

const name = "cosi-existing-buckets";
const group = "objectstorage.k8s.io";
const existingBucketOf = (claim: string) => `${claim}.?spec.?existingBucketName.orValue('')`;

const allowed = [
  "variables.bucket == ''",
  `oldObject != null && variables.bucket == ${existingBucketOf("oldObject")}`,
  // The claim's own Bucket, which `pulumi up` names to repair a stuck claim. Its name ends with the claim's UID, which a
  // team cannot choose. The controller of the tag v0.2.2 uses the first name, and the image in its manifest the second.
  "oldObject != null && variables.bucket == 'bucket-' + oldObject.metadata.uid",
  "oldObject != null && has(oldObject.spec.bucketClassName) && " +
    "variables.bucket == oldObject.spec.bucketClassName + oldObject.metadata.uid",
  // The platform's administrators: those who may create Bucket objects.
  `authorizer.group('${group}').resource('buckets').check('create').allowed()`,
];

const policy = new k8s.admissionregistration.v1.ValidatingAdmissionPolicy(name, {
  spec: {
    failurePolicy: "Fail",
    matchConstraints: {
      resourceRules: [
        {
          apiGroups: [group],
          apiVersions: ["*"],
          resources: ["bucketclaims"],
          operations: ["CREATE", "UPDATE"],
        },
      ],
    },
    variables: [{ name: "bucket", expression: existingBucketOf("object") }],
    validations: [
      {
        expression: allowed.map((condition) => `(${condition})`).join(" || "),
        message:
          "Only the platform's administrators may set spec.existingBucketName. " +
          "Ask them to create the claim, and then declare it with adopt: true.",
      },
    ],
  },
});

export const policyBinding = new k8s.admissionregistration.v1.ValidatingAdmissionPolicyBinding(name, {
  spec: { policyName: policy.metadata.name, validationActions: ["Deny"] },
});
