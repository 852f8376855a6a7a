import { generateKeyPairSync, randomBytes } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { get } from "node:https";
import { join } from "node:path";

import { provideTool } from "../toolchain/toolchain";
import { CertificateAuthority } from "../../test/support/certificate-authority";
import type { ControlPlane } from "./control-plane-access";
import { directFetch } from "./direct-fetch";
import { withFreePorts } from "./free-ports";
import { givenControlPlane } from "./given-control-plane";
import { startProcess, type ManagedProcess } from "./managed-process";
import { createRunFolder } from "./run-folder";

/** Options for {@link startControlPlane}. */
export interface ControlPlaneOptions {
  /**
   * Runs the namespace, garbage collector and service account controllers. Without them, deleted namespaces and
   * dependent objects remain.
   *
   * @default true
   */
  readonly controllerManager?: boolean;
  /**
   * Makes the server's own URL the issuer of ServiceAccount tokens, so that a local store can fetch its keys.
   *
   * @default false
   */
  readonly localIssuer?: boolean;
  /**
   * Also runs the scheduler and the controllers of workloads, for a node that joins later.
   *
   * @default false
   */
  readonly workloads?: boolean;
}

/**
 * Starts an isolated control plane on 127.0.0.1: etcd, kube-apiserver with RBAC and kube-controller-manager. Pods run
 * only if a node joins it.
 *
 * If `PULUMI_COSI_TEST_KUBECONFIG` is set, returns that cluster instead.
 *
 * @throws ToolUnavailableError if a program is unavailable; Error if one is not ready within a minute.
 */
export async function startControlPlane(options: ControlPlaneOptions = {}): Promise<ControlPlane> {
  const given = await givenControlPlane(process.env);
  return given ?? startLocalControlPlane(options);
}

/** A private control plane that this process started. */
export interface LocalControlPlane extends ControlPlane {
  readonly etcdUrl: string;
  /** Path of the server's certificate and its authority. */
  readonly caFile: string;
  /** With `workloads`, the path of the authority of the certificate that the server presents to a kubelet. */
  readonly kubeletClientCaFile: string;
}

/** Starts a new control plane, even if the environment names an existing cluster. */
export function startLocalControlPlane(options: ControlPlaneOptions = {}): Promise<LocalControlPlane> {
  return withFreePorts(3, (ports) => startLocal(options, ports));
}

const CONTROLLERS = ["namespace-controller", "garbage-collector-controller", "serviceaccount-controller"];
const WORKLOAD_CONTROLLERS = [
  "deployment",
  "replicaset",
  "statefulset",
  "daemonset",
  "job",
  "cronjob",
  "endpoints",
  "endpointslice",
  "persistentvolume-binder",
  "persistentvolumeclaim-protection",
  "root-ca-certificate-publisher",
].map((name) => `${name}-controller`);
/** The API server creates these shortly after it is ready, and programs rely on them. */
const EXPECTED_NAMESPACES = ["default", "kube-system"];

async function startLocal(
  options: ControlPlaneOptions,
  ports: readonly number[],
): Promise<LocalControlPlane> {
  const [clientPort = 0, peerPort = 0, securePort = 0] = ports;
  const folder = await createRunFolder("cluster");
  const started: ManagedProcess[] = [];
  const stop = async () => {
    // Reverse order: the API server is slow to exit without etcd.
    for (const server of started.reverse()) await server.stop();
    await folder.remove();
  };
  try {
    const etcdUrl = `http://127.0.0.1:${clientPort}`;
    started.push(await startEtcd(folder.path, etcdUrl, `http://127.0.0.1:${peerPort}`));
    const token = randomBytes(24).toString("hex");
    const server = `https://127.0.0.1:${securePort}`;
    started.push(await startApiServer(folder.path, etcdUrl, securePort, token, options));
    const kubeconfig = await writeKubeconfig(folder.path, server, token);
    if (options.controllerManager ?? true)
      started.push(
        await startControllers(folder.path, kubeconfig, [
          ...CONTROLLERS,
          ...(options.workloads ? WORKLOAD_CONTROLLERS : []),
        ]),
      );
    if (options.workloads === true) started.push(await startScheduler(folder.path, kubeconfig));
    return {
      kubeconfig,
      server,
      token,
      etcdUrl,
      caFile: certificate(folder.path),
      kubeletClientCaFile: kubeletClientCa(folder.path),
      local: true,
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function startEtcd(folder: string, url: string, peerUrl: string): Promise<ManagedProcess> {
  const { path } = await provideTool("etcd");
  return startProcess({
    name: "etcd",
    command: path,
    args: [
      `--data-dir=${join(folder, "etcd")}`,
      `--listen-client-urls=${url}`,
      `--advertise-client-urls=${url}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=default=${peerUrl}`,
      // The data is temporary.
      "--unsafe-no-fsync",
    ],
    folder,
    ready: async () => (await directFetch(`${url}/health`)).ok,
  });
}

async function startApiServer(
  folder: string,
  etcdUrl: string,
  port: number,
  token: string,
  { localIssuer = false, workloads = false }: ControlPlaneOptions,
): Promise<ManagedProcess> {
  const { path, version } = await provideTool("kube-apiserver");
  const serviceAccountKey = join(folder, "service-account.key");
  const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  await writeFile(serviceAccountKey, privateKey.export({ type: "pkcs8", format: "pem" }), { mode: 0o600 });
  const tokens = join(folder, "tokens.csv");
  await writeFile(tokens, `${token},admin,admin,system:masters\n`, { mode: 0o600 });
  const url = `https://127.0.0.1:${port}`;
  return startProcess({
    name: "kube-apiserver",
    command: path,
    args: [
      `--etcd-servers=${etcdUrl}`,
      "--bind-address=127.0.0.1",
      "--advertise-address=127.0.0.1",
      `--secure-port=${port}`,
      // The server generates a self-signed certificate here.
      `--cert-dir=${certificateFolder(folder)}`,
      `--token-auth-file=${tokens}`,
      "--authorization-mode=RBAC",
      `--service-account-key-file=${serviceAccountKey}`,
      `--service-account-signing-key-file=${serviceAccountKey}`,
      `--service-account-issuer=${localIssuer ? url : "https://kubernetes.default.svc.cluster.local"}`,
      "--service-cluster-ip-range=10.0.0.0/24",
      ...(workloads
        ? await nodeArguments(folder)
        : // It would add a token volume to each pod, and no pod runs.
          ["--disable-admission-plugins=ServiceAccount"]),
      // The endpoints of the service "kubernetes" may not be on loopback.
      "--endpoint-reconciler-type=none",
      // Tests use MutatingAdmissionPolicy, which is beta in these versions.
      ...(/^1\.3[45]\./.test(version)
        ? [
            "--feature-gates=MutatingAdmissionPolicy=true",
            "--runtime-config=admissionregistration.k8s.io/v1beta1=true",
          ]
        : []),
    ],
    folder,
    ready: async () => {
      const ca = await readFile(certificate(folder), "utf8");
      const paths = ["/readyz", ...EXPECTED_NAMESPACES.map((name) => `/api/v1/namespaces/${name}`)];
      for (const each of paths) if ((await statusOf(`${url}${each}`, ca, token)) !== 200) return false;
      return true;
    },
  });
}

/** The arguments with which the API server accepts a node and calls its kubelet. */
async function nodeArguments(folder: string): Promise<string[]> {
  const authority = new CertificateAuthority();
  const { cert, key } = authority.issue(["kube-apiserver"]);
  const client = join(folder, "kubelet-client.pem");
  await writeFile(client, cert + key, { mode: 0o600 });
  await writeFile(kubeletClientCa(folder), authority.cert);
  return [
    `--kubelet-client-certificate=${client}`,
    `--kubelet-client-key=${client}`,
    "--kubelet-preferred-address-types=Hostname",
    // No controller would remove the taint of a new node.
    "--disable-admission-plugins=TaintNodesByCondition",
  ];
}

async function startScheduler(folder: string, kubeconfig: string): Promise<ManagedProcess> {
  const { path } = await provideTool("kube-scheduler");
  const args = [`--kubeconfig=${kubeconfig}`, "--leader-elect=false", "--secure-port=0"];
  return startProcess({ name: "kube-scheduler", command: path, args, folder });
}

/** Starts kube-controller-manager with only the given controllers. */
export async function startControllers(
  folder: string,
  kubeconfig: string,
  controllers: readonly string[],
): Promise<ManagedProcess> {
  const { path } = await provideTool("kube-controller-manager");
  return startProcess({
    name: "kube-controller-manager",
    command: path,
    args: [
      `--kubeconfig=${kubeconfig}`,
      `--controllers=${controllers.join(",")}`,
      "--leader-elect=false",
      // It serves nothing that is needed here.
      "--secure-port=0",
    ],
    folder,
  });
}

/** JSON is valid YAML. */
async function writeKubeconfig(folder: string, server: string, token: string): Promise<string> {
  const path = join(folder, "kubeconfig");
  const authority = (await readFile(certificate(folder))).toString("base64");
  const name = "pulumi-cosi-local";
  const config = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name, cluster: { server, "certificate-authority-data": authority } }],
    users: [{ name, user: { token } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    "current-context": name,
  };
  await writeFile(path, `${JSON.stringify(config, undefined, 2)}\n`, { mode: 0o600 });
  return path;
}

function certificateFolder(folder: string): string {
  return join(folder, "certificates");
}

/** The server's certificate, followed by that of its generated CA. */
function certificate(folder: string): string {
  return join(certificateFolder(folder), "apiserver.crt");
}

function kubeletClientCa(folder: string): string {
  return join(folder, "kubelet-client-ca.crt");
}

function statusOf(url: string, ca: string, token: string): Promise<number> {
  return new Promise((resolve, reject) => {
    const headers = { authorization: `Bearer ${token}` };
    // No agent: no connection stays open.
    get(url, { ca, headers, agent: false }, (response) => {
      response.resume();
      resolve(response.statusCode ?? 0);
    }).once("error", reject);
  });
}
