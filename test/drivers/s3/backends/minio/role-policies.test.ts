import assert from "node:assert/strict";
import type { Statement } from "../../../../../drivers/s3/backends/access-policy";
import { fits, outdated, restrictTo } from "../../../../../drivers/s3/backends/minio/role-policies";
import { accountRoleName } from "../../../../../drivers/s3/core/user-names";

const issuer = "https://cluster.example";
const subject = (name: string) => `system:serviceaccount:shop:${name}`;
const read = (bucket: string): Statement => ({
  Effect: "Allow",
  Action: ["s3:GetObject"],
  Resource: [`arn:aws:s3:::${bucket}/*`],
});
const restricted = (name: string, ...statements: Statement[]) =>
  restrictTo({ issuer, audience: "s3", subject: subject(name) }, statements, "pods");
const account = (name: string) => [accountRoleName("s3", name), restricted(name, read(name))] as const;

describe("a role policy on MinIO, which every ServiceAccount can assume", () => {
  it("requires the ServiceAccount and the issuer in each statement, beside the statement's own conditions", () => {
    const Condition = { StringLike: { "s3:prefix": "a/*" }, StringEquals: { "s3:delimiter": "/" } };
    const claims = { "jwt:sub": subject("web"), "jwt:iss": issuer };
    const notFromHeaders = {
      "ForAllValues:StringEquals": { "jwt:sub": "${jwt:sub}", "jwt:iss": "${jwt:iss}" },
    };
    assert.deepEqual(
      restricted("web", read("photos"), { ...read("logs"), Condition }).map((each) => each.Condition),
      [
        { StringEquals: claims, ...notFromHeaders },
        { ...Condition, StringEquals: { "s3:delimiter": "/", ...claims }, ...notFromHeaders },
      ],
    );
  });

  it("combines the accounts, and denies long sessions and permanent keys to all", () => {
    const [web, api] = [account("web"), account("api")];
    const [[name, document] = ["", ""], ...others] = outdated(new Map([web, api]));
    const statements = (JSON.parse(document) as { Statement: Statement[] }).Statement;
    assert.deepEqual([name, others], ["pods", []]);
    assert.deepEqual(
      statements.filter(({ Effect }) => Effect === "Allow"),
      [...web[1], ...api[1]],
    );
    assert.deepEqual(
      statements
        .filter(({ Effect }) => Effect === "Deny")
        .map(({ Action, Condition }) => [Action, Condition]),
      [
        [["admin:CreateServiceAccount", "admin:CreateUser"], undefined],
        [["sts:AssumeRoleWithWebIdentity"], { NumericGreaterThan: { "sts:DurationSeconds": "3600" } }],
      ],
    );
    assert.deepEqual(outdated(new Map([web, api, ["pods", statements]])), []);
  });

  it("drops a revoked account, keeps an administrator's statements, and copies none from a foreign policy", () => {
    const [web, revoked] = [account("web"), account("revoked")];
    const current = [read("administrator"), ...web[1], ...revoked[1]];
    const [[, document] = ["", ""]] = outdated(
      new Map([web, ["pods", current], ["foreign", restricted("foreign", read("foreign"))]]),
    );
    assert.deepEqual(document.match(/(?<=:::)\w+/g), ["administrator", "web"]);
  });

  it("is full before it reaches MinIO's size limit", () => {
    const accounts = (count: number) =>
      new Map(Array.from({ length: count }, (_, at) => account(`app-${at}`)));
    assert.deepEqual([fits(accounts(10), "pods"), fits(accounts(70), "pods")], [true, false]);
  });
});
