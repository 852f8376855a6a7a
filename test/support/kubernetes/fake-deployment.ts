// A Deployment on an API server that has neither controllers nor a kubelet.
import { setTimeout as pause } from "node:timers/promises";
import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { fieldAt, stringAt } from "../../../provider/kubernetes/fields";
import { deploymentKind, podKind, secretKind } from "../../../provider/kubernetes/object";
import { replicaSetKind } from "../../../provider/kubernetes/workloads";

interface Options {
  readonly namespace: string;
  readonly name: string;
  /** The Secret in its `envFrom`. */
  readonly secret: string;
  readonly strategy?: object;
}

/** A fake of the controllers and the kubelet of one Deployment with one replica. Its Pod reads the Secret once. */
export class FakeDeployment {
  /** A new Pod never becomes ready, so the old one stays. With `"down"`, the old one exits anyway. */
  stalls: boolean | "down" = false;
  /** The variables of the Pod that is running. */
  variables: Record<string, string> = {};
  #running = 0;
  #isStopped = false;
  #loop: Promise<void> | undefined;

  private constructor(
    private readonly client: KubernetesClient,
    private readonly options: Options,
  ) {}

  static async start(client: KubernetesClient, options: Options): Promise<FakeDeployment> {
    const { namespace, name, secret, strategy } = options;
    const labels = { app: name };
    const containers = [{ name: "app", image: "app", envFrom: [{ secretRef: { name: secret } }] }];
    const template = { metadata: { labels }, spec: { containers, automountServiceAccountToken: false } };
    const spec = { selector: { matchLabels: labels }, template, strategy };
    await client.create(deploymentKind, { metadata: { namespace, name }, spec });
    const deployment = new FakeDeployment(client, options);
    await deployment.#reconcile();
    deployment.#loop = deployment.#run();
    return deployment;
  }

  /** How often its Pod template has changed. */
  async restarts(): Promise<number> {
    return (await this.#read()).generation - 1;
  }

  /** As `kubectl rollout restart`, followed by `kubectl rollout status`. */
  async restart(): Promise<void> {
    const annotations = { restarted: String(Date.now()) };
    await this.client.patch(deploymentKind, this.options, {
      spec: { template: { metadata: { annotations } } },
    });
    await this.recover();
  }

  /** Lets a stalled rollout finish. */
  async recover(): Promise<void> {
    this.stalls = false;
    while (this.#running < (await this.#read()).generation) await pause(50);
  }

  async remove(): Promise<void> {
    this.#isStopped = true;
    await this.#loop;
    await this.#removePod();
    await this.client.delete(deploymentKind, this.options);
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      await pause(200);
      await this.#reconcile();
    }
  }

  async #reconcile(): Promise<void> {
    const { client, options } = this;
    const { generation, spec } = await this.#read();
    if (generation === this.#running) return;
    if (this.stalls === true) return;
    if (this.stalls === "down") await this.#removePod();
    else await this.#startPod(generation, spec);
    const ready = Number(this.stalls === false);
    const counts = { replicas: 1, updatedReplicas: 1, readyReplicas: ready, availableReplicas: ready };
    await client.patchStatus(deploymentKind, options, { ...counts, observedGeneration: generation });
    if (this.stalls !== false) return;
    await this.#removePod();
    this.#running = generation;
  }

  async #startPod(generation: number, spec: Spec): Promise<void> {
    const { client, options } = this;
    const { namespace, name: owner, secret } = options;
    const name = `${owner}-${generation}`;
    const ownedBy = (kind: string, of: string) => [{ apiVersion: "apps/v1", kind, name: of, uid: of }];
    await client.create(replicaSetKind, {
      metadata: { namespace, name, ownerReferences: ownedBy("Deployment", owner) },
      spec: { selector: spec.selector, template: spec.template },
    });
    const live = await client.get(secretKind, { namespace, name: secret });
    this.variables = live === undefined ? {} : decoded(secretFormat, live);
    const { metadata } = spec.template;
    const labels = { ...metadata.labels, "pod-template-hash": String(generation) };
    const pod = await client.create(podKind, {
      metadata: { ...metadata, namespace, name, labels, ownerReferences: ownedBy("ReplicaSet", name) },
      spec: spec.template.spec,
    });
    const state = { running: { startedAt: stringAt(pod.metadata, "creationTimestamp") } };
    const container = { name: "app", image: "app", imageID: "", ready: true, restartCount: 0, state };
    await client.patchStatus(podKind, pod.metadata, { phase: "Running", containerStatuses: [container] });
  }

  async #removePod(): Promise<void> {
    const reference = { namespace: this.options.namespace, name: `${this.options.name}-${this.#running}` };
    for (const kind of [podKind, replicaSetKind]) await this.client.delete(kind, reference);
  }

  async #read(): Promise<{ generation: number; spec: Spec }> {
    const live = await this.client.get(deploymentKind, this.options);
    return {
      generation: Number(fieldAt(live, "metadata", "generation")),
      spec: fieldAt(live, "spec") as Spec,
    };
  }
}

interface Spec {
  readonly selector: object;
  readonly template: {
    readonly metadata: { readonly labels: Record<string, string> };
    readonly spec: object;
  };
}
