import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { json } from "node:stream/consumers";
import { S3 } from "@aws-sdk/client-s3";
import { startLocalControlPlane, type LocalControlPlane } from "../../../tools/local/control-plane";
import { directFetch } from "../../../tools/local/direct-fetch";
import { startLocalStore, type StoreName } from "../../../tools/local/store";
import type { LocalStore } from "../../../tools/local/store-access";
import { adminClient, iamClient } from "../../../tools/local/stores/clients";

export const audience = "cosi-sts";

/** A second client ID, which only MinIO knows from the start. */
export const nextAudience = "cosi-next";

/** A real API server that issues ServiceAccount tokens, and stores that trust it. */
export class TokenIssuer {
  private constructor(readonly plane: LocalControlPlane) {}

  static async start(controllerManager = false, { workloads = false } = {}): Promise<TokenIssuer> {
    const issuer = new TokenIssuer(
      await startLocalControlPlane({ controllerManager, workloads, localIssuer: true }),
    );
    const apiGroup = "rbac.authorization.k8s.io";
    await issuer.send("POST", `/apis/${apiGroup}/v1/clusterrolebindings`, {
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
  async startStore(name: StoreName, variables: Readonly<Record<string, string>> = {}): Promise<LocalStore> {
    const configUrl = `${this.url}/.well-known/openid-configuration`;
    const store = await startLocalStore(name, undefined, undefined, {
      ...variables,
      SSL_CERT_FILE: this.plane.caFile,
      CURL_CA_BUNDLE: this.plane.caFile,
      CEPH_ARGS: `--rgw_s3_auth_use_sts=true --rgw_sts_key=${randomBytes(8).toString("hex")}`,
      MINIO_IDENTITY_OPENID_CONFIG_URL: configUrl,
      MINIO_IDENTITY_OPENID_CLIENT_ID: audience,
      MINIO_IDENTITY_OPENID_ROLE_POLICY: "pods-1,pods-2",
      MINIO_IDENTITY_OPENID_CONFIG_URL_NEXT: configUrl,
      MINIO_IDENTITY_OPENID_CLIENT_ID_NEXT: nextAudience,
      MINIO_IDENTITY_OPENID_ROLE_POLICY_NEXT: "next-pods",
    });
    if (store.backend === "minio") return store;
    if (store.backend === "ceph") {
      const caps = { caps: "", uid: "admin", "user-caps": "roles=*;oidc-provider=*" };
      await adminClient(store, "ceph")("PUT", "user", caps);
    }
    // Ceph requires a thumbprint, but compares it only with keys that come with a certificate.
    const provider = { Url: this.url, ClientIDList: [audience], ThumbprintList: ["0".repeat(40)] };
    await iamClient(store).createOpenIDConnectProvider(
      store.backend === "ceph" ? provider : { ...provider, ThumbprintList: [] },
    );
    return store;
  }

  /** Creates the ServiceAccount `namespace/name` if necessary, and returns a token of it. */
  async token(serviceAccount: string, forAudience = audience): Promise<string> {
    const [namespace = "", name = ""] = serviceAccount.split("/");
    const accounts = `/api/v1/namespaces/${namespace}/serviceaccounts`;
    await this.send("POST", "/api/v1/namespaces", { metadata: { name: namespace } });
    await this.send("POST", accounts, { metadata: { name } });
    const reply = await this.send("POST", `${accounts}/${name}/token`, {
      spec: { audiences: [forAudience] },
    });
    return (reply as { status: { token: string } }).status.token;
  }

  /** Sends a request as the administrator. An object that already exists is no error. */
  async send(method: string, path: string, body?: object): Promise<unknown> {
    const headers = { authorization: `Bearer ${this.plane.token ?? ""}`, "content-type": "application/json" };
    const options = { method, ca: readFileSync(this.plane.caFile), headers, agent: false };
    const sent = request(this.url + path, options).end(JSON.stringify(body));
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    const reply = await json(response);
    assert.ok([200, 201, 409].includes(response.statusCode ?? 0), JSON.stringify(reply));
    return reply;
  }
}

/** The values of a grant without a key. */
export type RoleValues = Readonly<
  Record<"roleArn" | "roleId" | "stsEndpoint" | "audience" | "endpoint" | "region", string>
>;

/** Exchanges a token for a session. Returns `undefined` if the store refuses it. */
export async function openSession(
  { roleArn, stsEndpoint, endpoint, region }: Omit<RoleValues, "roleId" | "audience">,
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
  const response = await directFetch(stsEndpoint, { method: "POST", body });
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
