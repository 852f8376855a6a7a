import assert from "node:assert/strict";
import { iamPolicy } from "../../../../drivers/s3/backends/iam/policy";
import { boundaryArn } from "../../../support/stores/aws/fake-aws";
import { type Policy, allows, publishedPolicy } from "../../../support/stores/aws/permissions";

describe("the published AWS policies, with a fake of IAM's evaluation", () => {
  const [administrator, boundary] = [
    publishedPolicy("administrator-policy"),
    publishedPolicy("bucket-access-boundary"),
  ];
  const iam = (name: string) => `arn:aws:iam::123456789012:${name}`;

  it("leave a key every right that its policy grants, including those for KMS [DATA-014]", () => {
    const actions = new Set<string>();
    for (const mode of ["ro", "wo", "rw"] as const) {
      for (const prefix of ["", "a/"]) {
        const permission = {
          bucket: "photos",
          mode,
          prefix,
          allowDelete: true,
          deletePrefixes: [],
          allowRetention: true,
          allowBucketListing: false,
        };
        const { Statement } = JSON.parse(
          iamPolicy({ region: "eu-west-1", iamEndpoint: undefined }, [permission], 2048),
        ) as Policy;
        for (const { Action, Resource } of Statement) {
          for (const action of [Action].flat()) {
            const context = { "kms:ViaService": "s3.eu-west-1.amazonaws.com" };
            assert.ok(allows(boundary, { action, resource: String(Resource), context }), action);
            actions.add(action);
          }
        }
      }
    }
    assert.deepEqual([...actions].sort(), boundary.Statement.flatMap(({ Action }) => Action).sort());
  });

  it("do not let the driver change or remove the boundary", () => {
    for (const action of [
      "CreatePolicyVersion",
      "SetDefaultPolicyVersion",
      "DeletePolicyVersion",
      "DeletePolicy",
      "CreatePolicy",
    ])
      assert.equal(allows(administrator, { action: `iam:${action}`, resource: boundaryArn }), false, action);
    for (const [kind, name] of [
      ["User", "user/cosi/cosi-app"],
      ["Role", "role/cosi/cosi-app"],
    ] as const) {
      for (const verb of ["Put", "Delete"])
        assert.equal(
          allows(administrator, { action: `iam:${verb}${kind}PermissionsBoundary`, resource: iam(name) }),
          false,
        );
    }
  });

  it("let the driver give permissions only to users and roles within the boundary", () => {
    for (const [action, name] of Object.entries({
      CreateUser: "user",
      PutUserPolicy: "user",
      CreateRole: "role",
      AttachRolePolicy: "role",
    })) {
      const results = [boundaryArn, iam("policy/other"), undefined].map((value) =>
        allows(administrator, {
          action: `iam:${action}`,
          resource: iam(`${name}/cosi/cosi-app`),
          context: { "iam:PermissionsBoundary": value },
        }),
      );
      assert.deepEqual(results, [true, false, false], action);
    }
    assert.equal(
      allows(administrator, { action: "iam:CreateAccessKey", resource: iam("user/cosi-admin") }),
      false,
    );
  });

  it("fit into a managed policy", () => {
    for (const policy of [administrator, boundary]) assert.ok(JSON.stringify(policy).length <= 6144);
  });
});
