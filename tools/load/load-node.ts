import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import type { LocalControlPlane } from "../local/control-plane";
import { NODE_ADDRESS } from "../local/node/configuration";
import { bundle, startNode, type LocalNode } from "../local/node/node";
import { driverEnvironment, type LocalStore } from "../local/store-access";
import { Traffic } from "./traffic";

export const IMAGE = "localhost/application:1";

/** A node whose Pods can run the application against one store. */
export interface LoadNode extends LocalNode {
  readonly traffic: Traffic;
  /** The store's URL inside Pods. */
  readonly endpoint: string;
  /** The environment of a Pulumi program that uses the cluster, and the store through `cosi-driver-s3`. */
  readonly variables: Readonly<Record<string, string>>;
}

/** @param otherStores Pods reach these too, at their ports of the node's address. */
export async function startLoadNode(
  plane: LocalControlPlane,
  store: LocalStore,
  otherStores: readonly Pick<LocalStore, "endpoint">[] = [],
): Promise<LoadNode> {
  const portOf = ({ endpoint }: Pick<LocalStore, "endpoint">) => Number(new URL(endpoint).port);
  const storePort = portOf(store);
  const traffic = await Traffic.start();
  let node: LocalNode | undefined;
  const stop = async () => {
    await node?.stop();
    traffic.stop();
  };
  try {
    node = await startNode(plane, [storePort, ...otherStores.map(portOf), traffic.port]);
    const script = join(node.folder, "application.js");
    await writeFile(script, await bundle(join(__dirname, "application.ts")));
    await node.addImage({
      name: IMAGE,
      command: [process.execPath, "/application.js"],
      files: { "/application.js": script },
      env: {
        TRAFFIC_HOST: NODE_ADDRESS,
        TRAFFIC_PORT: String(traffic.port),
        AWS_EC2_METADATA_DISABLED: "true",
      },
    });
    const endpoint = `http://${NODE_ADDRESS}:${storePort}`;
    const variables = {
      KUBECONFIG: plane.kubeconfig,
      ...driverEnvironment(store),
      S3_DRIVER_CLIENT_ENDPOINT: endpoint,
    };
    return { ...node, traffic, endpoint, variables, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/**
 * The start of a Pulumi program. `deployment(name, source)` declares two replicas of the application, and
 * `template(name, source)` returns their Pod template. The source is an AppBucket, or has the same properties.
 */
export function programHeader(namespace: string): string {
  return `
import * as k8s from "@pulumi/kubernetes";
import * as cosi from "pulumi-cosi";

const namespace = new k8s.core.v1.Namespace("namespace", { metadata: { name: "${namespace}" } }).metadata.name;

function template(name: string, source: any, { env = {}, container = {}, pod = {} }: any = {}) {
  const field = (name: string, fieldPath: string) => ({ name, valueFrom: { fieldRef: { fieldPath } } });
  const application = {
    name: "application",
    image: "${IMAGE}",
    envFrom: source.envFrom,
    volumeMounts: source.volumeMounts,
    env: [
      field("POD_NAME", "metadata.name"),
      field("POD_NAMESPACE", "metadata.namespace"),
      ...Object.entries({ WORKLOAD: name, ...env }).map(([name, value]) => ({ name, value: String(value) })),
    ],
    readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 },
    ...container,
  };
  return {
    metadata: { labels: { app: name }, annotations: source.podAnnotations },
    spec: { containers: [application], volumes: source.volumes, ...pod },
  };
}

function deployment(name: string, source: any, options: any = {}) {
  const spec = { replicas: 2, selector: { matchLabels: { app: name } }, template: template(name, source, options) };
  return new k8s.apps.v1.Deployment(name, { metadata: { namespace, name }, spec }, options.resource);
}
`;
}
