import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { json } from "node:stream/consumers";
import { S3 } from "@aws-sdk/client-s3";
import { startLocalControlPlane, type LocalControlPlane } from "../../../tools/local/control-plane";
import { startLocalStore, type StoreName } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { iamClient } from "../../../tools/local/stores/clients";

export const audience = "cosi-sts";

/** A second client ID, which only MinIO knows from the start. */
export const nextAudience = "cosi-next";

/** A real API server that issues ServiceAccount tokens, and stores that trust it. */
export class TokenIssuer {
  private constructor(readonly plane: LocalControlPlane) {}

  static async start(controllerManager = false): Promise<TokenIssuer> {
    const issuer = new TokenIssuer(await startLocalControlPlane({ controllerManager, localIssuer: true }));
    const apiGroup = "rbac.authorization.k8s.io";
    await issuer.#post(`/apis/${apiGroup}/v1/clusterrolebindings`, {
      metadata: { name: "issuer-discovery" },
      roleRef: { apiGroup, kind: "ClusterRole", name: "system:service-account-issuer-discovery" },
      subjects: [{ apiGroup, kind: "Group", name: "system:unauthenticated" }],
    });
    return issuer;
  }

  get url(): string {
    return this.plane.server;
  }

  /** Starts a store and registers the issuer, as an administrator would. */
  async startStore(name: StoreName): Promise<LocalStore> {
    const configUrl = `${this.url}/.well-known/openid-configuration`;
    const store = await startLocalStore(name, undefined, undefined, {
      SSL_CERT_FILE: this.plane.caFile,
      MINIO_IDENTITY_OPENID_CONFIG_URL: configUrl,
      MINIO_IDENTITY_OPENID_CLIENT_ID: audience,
      MINIO_IDENTITY_OPENID_ROLE_POLICY: "pods-1,pods-2",
      MINIO_IDENTITY_OPENID_CONFIG_URL_NEXT: configUrl,
      MINIO_IDENTITY_OPENID_CLIENT_ID_NEXT: nextAudience,
      MINIO_IDENTITY_OPENID_ROLE_POLICY_NEXT: "next-pods",
    });
    if (name === "seaweedfs")
      await iamClient(store).createOpenIDConnectProvider({ Url: this.url, ClientIDList: [audience] });
    return store;
  }

  /** Creates the ServiceAccount `namespace/name` if necessary, and returns a token of it. */
  async token(serviceAccount: string, forAudience = audience): Promise<string> {
    const [namespace = "", name = ""] = serviceAccount.split("/");
    const accounts = `/api/v1/namespaces/${namespace}/serviceaccounts`;
    await this.#post("/api/v1/namespaces", { metadata: { name: namespace } });
    await this.#post(accounts, { metadata: { name } });
    const reply = await this.#post(`${accounts}/${name}/token`, { spec: { audiences: [forAudience] } });
    return (reply as { status: { token: string } }).status.token;
  }

  async #post(path: string, body: object): Promise<unknown> {
    const headers = { authorization: `Bearer ${this.plane.token ?? ""}`, "content-type": "application/json" };
    const options = { method: "POST", ca: readFileSync(this.plane.caFile), headers, agent: false };
    const sent = request(this.url + path, options).end(JSON.stringify(body));
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    const reply = await json(response);
    assert.ok([201, 409].includes(response.statusCode ?? 0), JSON.stringify(reply));
    return reply;
  }
}

/** The values of a grant without a key. */
export type RoleValues = Readonly<
  Record<"roleArn" | "roleId" | "stsEndpoint" | "audience" | "endpoint" | "region", string>
>;

/** Exchanges a token for a session. Returns `undefined` if the store refuses it. */
export async function openSession(
  { roleArn, stsEndpoint, endpoint, region }: RoleValues,
  token: string,
  more: Readonly<Record<string, string>> = {},
): Promise<S3 | undefined> {
  const body = new URLSearchParams({
    Action: "AssumeRoleWithWebIdentity",
    Version: "2011-06-15",
    RoleArn: roleArn,
    RoleSessionName: "test",
    WebIdentityToken: token,
    ...more,
  });
  const response = await fetch(stsEndpoint, { method: "POST", body });
  const text = await response.text();
  if (response.status === 400 || response.status === 403) return undefined;
  const field = (name: string) => new RegExp(`<${name}>([^<]+)<`).exec(text)?.[1] ?? assert.fail(text);
  const credentials = {
    accessKeyId: field("AccessKeyId"),
    secretAccessKey: field("SecretAccessKey"),
    sessionToken: field("SessionToken"),
  };
  return new S3({ endpoint, region, credentials, forcePathStyle: true });
}
