import assert from "node:assert/strict";
import { trustPolicy } from "../../../../../drivers/s3/backends/iam/trust-policy";

describe("the trust policy of a role on AWS", () => {
  it("names the provider's ARN, and requires the subject and the audience", () => {
    const provider = "oidc.eks.eu-west-1.amazonaws.com/id/ABC";
    const arn = `arn:aws:iam::111122223333:oidc-provider/${provider}`;
    const subject = "system:serviceaccount:shop:app";
    const policy = trustPolicy(
      { issuer: `https://${provider}`, audience: "sts.amazonaws.com", subject },
      arn,
    );
    assert.deepEqual((JSON.parse(policy) as { Statement: unknown }).Statement, [
      {
        Effect: "Allow",
        Principal: { Federated: arn },
        Action: ["sts:AssumeRoleWithWebIdentity"],
        Condition: {
          StringEquals: { [`${provider}:sub`]: subject, [`${provider}:aud`]: "sts.amazonaws.com" },
        },
      },
    ]);
  });
});

describe("the trust policy of a role on SeaweedFS", () => {
  it("names the issuer, and requires the subject", () => {
    const trust = {
      issuer: "https://cluster.example",
      audience: "s3",
      subject: "system:serviceaccount:shop:app",
    };
    assert.deepEqual((JSON.parse(trustPolicy(trust)) as { Statement: unknown }).Statement, [
      {
        Effect: "Allow",
        Principal: { Federated: trust.issuer },
        Action: ["sts:AssumeRoleWithWebIdentity"],
        Condition: { StringEquals: { "oidc:sub": trust.subject } },
      },
    ]);
  });
});
