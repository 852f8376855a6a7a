import assert from "node:assert/strict";
import { KubernetesError } from "../../../provider/kubernetes/kubernetes-error";
import { secretKind } from "../../../provider/kubernetes/object";
import { assertCode } from "../../support/errors";

const messageOf = (code: number, reason: string, detail: string): string =>
  new KubernetesError({
    verb: "create",
    kind: secretKind,
    reference: { namespace: "shop", name: "creds" },
    code,
    reason,
    detail,
    origin: { text: 'kubeconfig KUBECONFIG, context "prod"', isRecorded: false },
  }).message;

describe("the hint for an API server error", () => {
  it("is about the webhook that denies a request with 401, not about the user's credentials", () => {
    const text = messageOf(
      401,
      "Unauthorized",
      'admission webhook "guard.example.com" denied the request: not you',
    );
    assertCode(text, "KubernetesRejected", "not you", "admission policy");
  });

  it("is about credentials if the user is not authenticated", () => {
    assert.match(messageOf(401, "Unauthorized", "Unauthorized"), /KUBECONFIG, context "prod"\)\. Renew/);
  });

  it("is about a terminating namespace, not permissions", () => {
    const text = messageOf(
      403,
      "Forbidden",
      'secrets "creds" is forbidden: unable to create new content in namespace shop because it is being terminated',
    );
    assertCode(text, "KubernetesRejected", "Recreate the namespace");
  });

  it("is about the permission that the server names", () => {
    const text = messageOf(403, "Forbidden", 'User "deployer" cannot create resource "secrets"');
    assert.match(text, /\[KubernetesRejected\] .*permission/);
  });
});
