import * as http from "node:http";
import type * as https from "node:https";
import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";
import { errorText } from "../util/error-text";
import { sizeLimits } from "../util/size-limits";
import { readPemFile, readTextFile } from "../util/text-file";
import { pTimeout } from "../../gen/libraries";
import type { KubeConfig } from "../../gen/kubeconfig";
import { isRecord } from "../util/values";
import { CredentialsError, errorCode } from "./kubernetes-error";
import { runExecPlugin, type IssuedCredentials } from "./exec-plugin";
import { impersonationHeaders } from "./impersonation";
import type { Kubeconfig } from "./kubeconfig";
import { isEnabled, textOf } from "./kubeconfig-content";
import { environmentProxy } from "../util/proxy-environment";
import { trusting } from "../util/tls-trust";
import type { Logger } from "../util/logger";

/** Loaded lazily, because only operations that reach a cluster need it. */
const loadLibrary = () => import("../../gen/kubeconfig/index.js");

/** Per API server. Further requests are queued. */
const maxConnections = 32;
/** The cluster extension that is passed to exec plugins. */
const execExtension = "client.authentication.k8s.io/exec";

/** Request options for TLS, proxy and credentials. */
export type ApiConnection = Omit<https.RequestOptions, "headers"> & {
  readonly headers: http.OutgoingHttpHeaders;
};

/** Node stores connection options here, but declares them only for HTTPS agents. */
type AgentWithOptions = http.Agent & { readonly options?: https.AgentOptions };

interface Prepared {
  readonly config: KubeConfig;
  readonly issued: IssuedCredentials | undefined;
}

/**
 * Turns a kubeconfig into request options, following client-go. @kubernetes/client-node provides the agents and
 * legacy auth providers. This class adds `tokenFile`, full impersonation, proxy variables and a timeout for exec
 * plugins.
 */
export class ApiConnections {
  readonly #kubeconfig: Kubeconfig;
  readonly #credentialsMs: number;
  #prepared: Promise<Prepared> | undefined;

  constructor(
    private readonly log: Logger,
    kubeconfig: Kubeconfig,
    credentialsMs: number,
  ) {
    // Like client-go, never send credentials without TLS.
    this.#kubeconfig = kubeconfig.server.startsWith("http:") ? { ...kubeconfig, user: {} } : kubeconfig;
    this.#credentialsMs = credentialsMs;
  }

  /** Returns the options for the next request. @throws CredentialsError */
  async next(): Promise<ApiConnection> {
    const { config, issued } = await this.#current();
    const options: ApiConnection = { headers: {} };
    await this.#apply(config, options);
    Object.assign(options, trusting(options.ca));
    const { user, cluster, server } = this.#kubeconfig;
    const token = bearerToken(user) ?? issued?.token;
    if (token !== undefined) options.headers["Authorization"] = `Bearer ${token}`;
    Object.assign(options.headers, impersonationHeaders(user));
    // The library's shared agent would close the connection after every request.
    if (options.agent instanceof http.Agent) {
      Object.assign(options.agent, { keepAlive: true, maxSockets: maxConnections });
      setServerName(options.agent, textOf(cluster, "tls-server-name") ?? hostOf(server));
    }
    return options;
  }

  /**
   * Reloads credential files and reruns the exec plugin after a 401.
   *
   * @returns False if the credentials have not changed.
   */
  async renew(used: ApiConnection): Promise<boolean> {
    const before = this.#prepared;
    // Another request may have renewed them meanwhile.
    if (!haveSameCredentials(await this.next(), used)) return true;
    if (this.#prepared === before) this.#prepared = undefined;
    return !haveSameCredentials(await this.next(), used);
  }

  async #current(): Promise<Prepared> {
    const known = this.#prepared;
    if (known !== undefined) {
      const prepared = await known;
      if ((prepared.issued?.expires ?? Number.POSITIVE_INFINITY) > Date.now()) return prepared;
      // A concurrent request may already have started the renewal.
      if (this.#prepared === known) this.#prepared = undefined;
      return this.#current();
    }
    const preparing = this.#prepare();
    this.#prepared = preparing;
    preparing.catch(() => {
      if (this.#prepared === preparing) this.#prepared = undefined;
    });
    return preparing;
  }

  async #prepare(): Promise<Prepared> {
    const { server, cluster, user } = this.#kubeconfig;
    const authority = pemOf(cluster, "certificate-authority");
    const certificate = pemOf(user, "client-certificate");
    const key = pemOf(user, "client-key");
    const proxy = textOf(cluster, "proxy-url") ?? environmentProxy(server);
    // As in client-go, a token takes precedence over a plugin.
    const hasOwnToken = textOf(user, "token") !== undefined || textOf(user, "tokenFile") !== undefined;
    const issued =
      isRecord(user["exec"]) && !hasOwnToken
        ? await runExecPlugin(
            this.log,
            user["exec"],
            { ...clusterInfo(this.#kubeconfig), ...optional("certificate-authority-data", authority) },
            this.#credentialsMs,
          )
        : undefined;
    const { KubeConfig } = await loadLibrary();
    const config = new KubeConfig();
    config.loadFromString(
      JSON.stringify({
        "current-context": "used",
        contexts: [{ name: "used", context: { cluster: "used", user: "used" } }],
        clusters: [
          {
            name: "used",
            cluster: {
              server,
              ...optional("certificate-authority-data", authority),
              // As in client-go, the proxy resolves the server's name. The library needs socks5h for that.
              ...optional("proxy-url", proxy?.replace(/^socks5:/i, "socks5h:")),
              // The library requires this flag for plain HTTP.
              "insecure-skip-tls-verify":
                isEnabled(cluster, "insecure-skip-tls-verify") || server.startsWith("http:"),
            },
          },
        ],
        // Without a user, the library ignores the cluster's settings.
        users: [
          {
            name: "used",
            user: {
              ...optional("client-certificate-data", base64(issued?.certificate) ?? certificate),
              ...optional("client-key-data", base64(issued?.key) ?? key),
              ...optional("username", textOf(user, "username")),
              ...optional("password", textOf(user, "password")),
              ...optional("auth-provider", user["auth-provider"] ?? undefined),
            },
          },
        ],
      }),
    );
    return { config, issued };
  }

  /** Needs a timeout, because an auth provider may call another server. */
  async #apply(config: KubeConfig, options: ApiConnection): Promise<void> {
    const milliseconds = this.#credentialsMs;
    const fallback = () => {
      throw new CredentialsError(`the auth-provider returned no credentials within ${milliseconds / 1000} s`);
    };
    try {
      await pTimeout(config.applyToHTTPSOptions(options), { milliseconds, fallback });
    } catch (error) {
      if (error instanceof CredentialsError) throw error;
      // The message may contain a token.
      const name = errorCode(error) ?? (error instanceof Error ? error.name : "unknown error");
      throw new CredentialsError(
        isRecord(this.#kubeconfig.user["auth-provider"])
          ? `the auth-provider of the kubeconfig's user failed (${name})`
          : `the kubeconfig's certificate or proxy settings are invalid (${name})`,
      );
    }
  }
}

/** Reads `tokenFile` on every request, because service account tokens are rotated. */
function bearerToken(user: Kubeconfig["user"]): string | undefined {
  const file = textOf(user, "tokenFile");
  if (file === undefined) return textOf(user, "token");
  const token = readCredentialFile(file, "tokenFile").trim();
  if (token === "") throw new CredentialsError(`the tokenFile ${file} of the kubeconfig is empty`);
  return token;
}

/** Returns a base64-encoded PEM. Inline data takes precedence over a file. */
export function pemOf(entry: Kubeconfig["cluster"], key: string): string | undefined {
  const data = textOf(entry, `${key}-data`);
  if (data !== undefined) return data;
  const file = textOf(entry, key);
  return file === undefined ? undefined : base64(readCredentialFile(file, key));
}

function readCredentialFile(file: string, key: string): string {
  try {
    return key === "tokenFile" ? readTextFile(file, sizeLimits.kubeconfig) : readPemFile(file);
  } catch (error) {
    throw new CredentialsError(
      `the ${key} ${file} of the kubeconfig cannot be read (${errorCode(error) ?? errorText(error)})`,
    );
  }
}

/** The `spec.cluster` field of an ExecCredential. */
function clusterInfo({ server, cluster }: Kubeconfig): Record<string, unknown> {
  const extensions: readonly unknown[] = Array.isArray(cluster["extensions"]) ? cluster["extensions"] : [];
  const own = extensions.find((entry) => isRecord(entry) && entry["name"] === execExtension);
  return {
    server,
    ...optional("tls-server-name", textOf(cluster, "tls-server-name")),
    ...optional("insecure-skip-tls-verify", isEnabled(cluster, "insecure-skip-tls-verify") || undefined),
    ...optional("proxy-url", textOf(cluster, "proxy-url")),
    config: isRecord(own) ? (own["extension"] ?? null) : null,
  };
}

function optional(key: string, value: unknown): Record<string, unknown> {
  return value === undefined ? {} : { [key]: value };
}

function base64(pem: string | undefined): string | undefined {
  return pem === undefined ? undefined : Buffer.from(pem).toString("base64");
}

function haveSameCredentials(one: ApiConnection, other: ApiConnection): boolean {
  return (
    one.headers["Authorization"] === other.headers["Authorization"] && String(one.cert) === String(other.cert)
  );
}

/** Behind a SOCKS proxy, Node does not know which host name to verify. It refuses to send an IP address as a name. */
function setServerName({ options }: AgentWithOptions, name: string | undefined): void {
  if (options === undefined || name === undefined) return;
  options.servername = isIP(name) === 0 ? name : "";
  options.checkServerIdentity ??= (_host, certificate) => checkServerIdentity(name, certificate);
}

/** Strips the brackets of an IPv6 address, as certificates do. */
function hostOf(server: string): string | undefined {
  return URL.canParse(server) ? new URL(server).hostname.replace(/^\[(.*)\]$/, "$1") : undefined;
}
