import { readFile, access } from "node:fs/promises";
import * as os from "node:os";
import * as path from "node:path";
import { environmentTexts } from "../util/errors/environment-texts";
import { errorCode } from "./kubernetes-error";
import {
  mergeKubeconfigs,
  parseKubeconfig,
  textOf,
  type Entry,
  type KubeconfigContent,
} from "./kubeconfig-content";
import * as net from "node:net";
import { CosiError } from "../util/errors";
import { sizeLimits } from "../util/size-limits";
import { readTextFile } from "../util/text-file";
import { nonEmpty } from "../util/values";
import type { KubernetesTarget } from "./target";

/** A kubeconfig with one context selected. */
export interface Kubeconfig {
  /** For messages: `the kubeconfig /home/me/.kube/config`. */
  readonly source: string;
  readonly context: string;
  readonly namespace: string | undefined;
  /** API server URL without a trailing slash. */
  readonly server: string;
  readonly cluster: Entry;
  /** Empty if the context has no user. */
  readonly user: Entry;
}

/** Whether a kubeconfig came from an argument or from the stack configuration. */
export type KubeconfigOrigin = "program" | "stack";

interface Source {
  readonly name: string;
  /** Resolves to `undefined` if the source does not exist. */
  readonly read: () => Promise<KubeconfigContent | undefined>;
}

/** Distinguishes kubeconfig contents from a file path. */
export function isKubeconfigText(kubeconfig: string): boolean {
  return /[\n{]/.test(kubeconfig) || /^\s*apiVersion\s*:/.test(kubeconfig);
}

/** True if a kubeconfig is a path at which this machine has no file. */
export async function isMissingFile(kubeconfig: string): Promise<boolean> {
  return !isKubeconfigText(kubeconfig) && !(await exists(expandHome(kubeconfig)));
}

/**
 * Loads a kubeconfig from its contents or path and selects a context. The default is the merged `KUBECONFIG`
 * files or `~/.kube/config`, then the Pod's service account. Errors never quote credentials.
 */
export async function readKubeconfig(
  kubeconfig: string | undefined,
  context: string | undefined,
  origin: KubeconfigOrigin = "program",
): Promise<Kubeconfig> {
  const sources = kubeconfig === undefined ? environmentSources() : [givenSource(kubeconfig, origin)];
  for (const { name, read } of sources) {
    try {
      const content = await read();
      if (content !== undefined) return select(name, content, context);
    } catch (error) {
      throw error instanceof Error
        ? new CosiError("InvalidKubeconfig", `${name} cannot be used: ${error.message}`)
        : error;
    }
  }
  throw new CosiError(
    "InvalidKubeconfig",
    `${environmentTexts.noCluster}. Tried ${sources.map(({ name }) => name).join(" and ")}. Set the kubeconfig ` +
      `argument, kubernetes:kubeconfig in the stack's config, or KUBECONFIG.`,
  );
}

/** Fields that are `undefined` come from the environment. */
export type ResolvedTarget = Record<"kubeconfig" | "context", string | undefined>;

/** Applies the stack's `kubernetes:` settings to a target. */
export function resolveTarget(target: KubernetesTarget, stack: Partial<ResolvedTarget>): ResolvedTarget {
  const own = nonEmpty(target.kubeconfig);
  return {
    kubeconfig: own ?? stack.kubeconfig,
    context: nonEmpty(target.context) ?? (own === undefined ? stack.context : undefined),
  };
}

/** The {@link addressOf} a kubeconfig that is not loaded yet. */
export async function serverOf(kubeconfig: string | undefined, context: string | undefined): Promise<string> {
  return addressOf(await readKubeconfig(kubeconfig, context));
}

/** Identifies an API server. One address can lead to several servers, depending on the proxy and the TLS name. */
export function addressOf({ server, cluster }: Kubeconfig): string {
  // The URL of a proxy may contain a password.
  const route = [textOf(cluster, "proxy-url")?.replace(/.*@/, ""), textOf(cluster, "tls-server-name")];
  return [server, ...route].filter((part) => part !== undefined).join(" through ");
}

function givenSource(kubeconfig: string, origin: KubeconfigOrigin): Source {
  const configKey = origin === "stack" ? "kubernetes:kubeconfig of the stack's config" : undefined;
  if (isKubeconfigText(kubeconfig)) {
    return { name: configKey ?? "the given kubeconfig", read: () => parseKubeconfig(kubeconfig) };
  }
  const name = `the kubeconfig ${kubeconfig}${configKey === undefined ? "" : ` (${configKey})`}`;
  // The kubeconfig of a provider defaults to this variable, which can be a list.
  if (kubeconfig === process.env["KUBECONFIG"] && kubeconfig.includes(path.delimiter))
    return { name, read: () => readFiles(environmentFiles(), "optional") };
  return { name, read: () => readFiles([expandHome(kubeconfig)], "needed") };
}

function environmentSources(): readonly Source[] {
  const variable = process.env["KUBECONFIG"] ?? "";
  const files = environmentFiles();
  return [
    files.length === 0
      ? homeSource()
      : { name: `the kubeconfig ${variable} (from KUBECONFIG)`, read: () => readFiles(files, "optional") },
    { name: "the Pod's service account", read: readServiceAccount },
  ];
}

function environmentFiles(): string[] {
  return (process.env["KUBECONFIG"] ?? "").split(path.delimiter).filter((file) => file !== "");
}

function homeSource(): Source {
  const file = path.join(homeFolder(), ".kube", "config");
  return { name: `the kubeconfig ${file}`, read: () => readFiles([file], "optional") };
}

/** @returns `undefined` if the files are optional and all are missing or empty. */
async function readFiles(
  files: readonly string[],
  presence: "needed" | "optional",
): Promise<KubeconfigContent | undefined> {
  const contents: KubeconfigContent[] = [];
  for (const file of files) {
    try {
      const text = readTextFile(file, sizeLimits.kubeconfig);
      contents.push(await parseKubeconfig(text, path.dirname(path.resolve(file))));
    } catch (error) {
      if (presence === "optional" && errorCode(error) === "ENOENT") continue;
      if (files.length === 1 || !(error instanceof Error)) throw error;
      throw new Error(`${file}: ${error.message}`, { cause: error });
    }
  }
  const merged = mergeKubeconfigs(contents);
  const isEmpty = merged.currentContext === undefined && merged.contexts.size === 0;
  return presence === "optional" && isEmpty ? undefined : merged;
}

/** Like kubectl, validates only the selected context. */
function select(source: string, content: KubeconfigContent, context = content.currentContext): Kubeconfig {
  const known = `it has the contexts: ${[...content.contexts.keys()].filter(Boolean).join(", ") || "none"}`;
  if (context === undefined) throw new Error(`it sets no current-context, and no context is given; ${known}`);
  const selected = content.contexts.get(context);
  if (selected === undefined) throw new Error(`it has no context ${JSON.stringify(context)}; ${known}`);
  const clusterName = textOf(selected, "cluster") ?? "";
  const cluster = content.clusters.get(clusterName);
  const server = cluster === undefined ? undefined : textOf(cluster, "server");
  if (server !== undefined && !/^https?:\/\//.test(server)) {
    throw new Error(`its cluster ${JSON.stringify(clusterName)} has a server without https://`);
  }
  if (cluster === undefined || server === undefined) {
    throw new Error(
      `its context ${JSON.stringify(context)} names the cluster ${JSON.stringify(clusterName)}, ` +
        (cluster === undefined ? "which it does not have" : "which has no server"),
    );
  }
  const userName = textOf(selected, "user");
  const user = userName === undefined ? (content.users.get("") ?? {}) : content.users.get(userName);
  if (user === undefined) {
    throw new Error(
      `its context ${JSON.stringify(context)} names the user ${JSON.stringify(userName)}, which it does not have`,
    );
  }
  return {
    source,
    context,
    namespace: textOf(selected, "namespace"),
    server: server.replace(/\/$/, ""),
    cluster,
    user,
  };
}

/** Like kubectl, prefers `HOME`. */
function homeFolder(): string {
  const { HOME: home = "" } = process.env;
  return home === "" ? os.homedir() : home;
}

function expandHome(file: string): string {
  return file.startsWith("~/") ? path.join(homeFolder(), file.slice(2)) : path.resolve(file);
}

const folder = "/var/run/secrets/kubernetes.io/serviceaccount";
const name = "service-account";

/** The in-cluster configuration, or `undefined` if no service account token is mounted. */
async function readServiceAccount(): Promise<KubeconfigContent | undefined> {
  const host = process.env["KUBERNETES_SERVICE_HOST"] ?? "";
  const port = process.env["KUBERNETES_SERVICE_PORT"] ?? "";
  const tokenFile = `${folder}/token`;
  if (host === "" || port === "" || !(await exists(tokenFile))) return undefined;
  const server = `https://${net.isIPv6(host) ? `[${host}]` : host}:${port}`;
  const namespace = await readFile(`${folder}/namespace`, "utf8").catch(() => "");
  return {
    currentContext: name,
    clusters: new Map([[name, { server, "certificate-authority": `${folder}/ca.crt` }]]),
    users: new Map([[name, { tokenFile }]]),
    contexts: new Map([[name, { cluster: name, user: name, namespace: namespace.trim() }]]),
  };
}

function exists(file: string): Promise<boolean> {
  return access(file).then(
    () => true,
    () => false,
  );
}
