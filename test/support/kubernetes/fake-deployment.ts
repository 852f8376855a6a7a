// A Deployment on an API server that has neither controllers nor a kubelet.
import { setTimeout as pause } from "node:timers/promises";
import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { fieldAt, stringAt } from "../../../provider/kubernetes/fields";
import {
  deploymentKind,
  podKind,
  secretKind,
  type KubernetesKind,
} from "../../../provider/kubernetes/object";
import { replicaSetKind } from "../../../provider/kubernetes/workloads";

export interface FakeDeploymentOptions {
  readonly namespace: string;
  readonly name: string;
  /** The Secret in its `envFrom`. */
  readonly secret: string;
  readonly strategy?: object;
  /** It names the Secret only in a CSI volume. `variables` then has the key of its mount. */
  readonly usesCsi?: boolean;
  /** @default 1 */
  readonly replicas?: number;
  /** It changes only when the test calls `step`. */
  readonly isStepped?: boolean;
}

interface Pod {
  readonly name: string;
  readonly generation: number;
  readonly variables: Record<string, string>;
}

/** A fake of the controllers and the kubelet of one Deployment. Each Pod reads the Secret once. */
export class FakeDeployment {
  /** A new Pod never becomes ready, so the old one stays. With `"down"`, the old one exits anyway. */
  stalls: boolean | "down" = false;
  /** The variables of the newest Pod. */
  variables: Record<string, string> = {};
  #pods: Pod[] = [];
  /** The generation whose rollout has finished. */
  #running = 0;
  #isStopped = false;
  #loop: Promise<void> | undefined;

  private constructor(
    private readonly client: KubernetesClient,
    private readonly options: FakeDeploymentOptions,
  ) {}

  static async start(client: KubernetesClient, options: FakeDeploymentOptions): Promise<FakeDeployment> {
    const { namespace, name, secret, strategy, replicas = 1, isStepped = false } = options;
    const labels = { app: name };
    const csi = { driver: "s3.csi.example.com", nodePublishSecretRef: { name: secret } };
    const [envFrom, volumes] =
      options.usesCsi === true ? [[], [{ name: "bucket", csi }]] : [[{ secretRef: { name: secret } }], []];
    const containers = [{ name: "app", image: "app", envFrom }];
    const template = {
      metadata: { labels },
      spec: { containers, volumes, automountServiceAccountToken: false },
    };
    const spec = { selector: { matchLabels: labels }, template, strategy, replicas };
    await client.create(deploymentKind, { metadata: { namespace, name }, spec });
    const deployment = new FakeDeployment(client, options);
    for (let pod = 0; pod < replicas; pod++) await deployment.step();
    if (!isStepped) deployment.#loop = deployment.#run();
    return deployment;
  }

  get variablesOfPods(): Record<string, string>[] {
    return this.#pods.map(({ variables }) => variables);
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
    await this.#removePods(this.#pods);
    await this.client.delete(deploymentKind, this.options);
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      await pause(200);
      await this.step();
    }
  }

  /** Replaces one Pod, if the Pod template has changed. */
  async step(): Promise<void> {
    const { client, options } = this;
    const { replicas = 1 } = options;
    const { generation, spec } = await this.#read();
    if (generation === this.#running || this.stalls === true) return;
    const oldPods = () => this.#pods.filter((pod) => pod.generation < generation);
    // The Deployment has no revision, so any revision marks a ReplicaSet as outdated.
    const outdated = { metadata: { annotations: { "deployment.kubernetes.io/revision": "0" } } };
    for (const pod of oldPods())
      await client.patch(replicaSetKind, this.#replicaSet(pod.generation), outdated);
    if (this.stalls === "down") await this.#removePods(oldPods());
    else if (this.#pods.length - oldPods().length < replicas) await this.#startPod(generation, spec);
    const replaced = oldPods().slice(0, 1);
    const ready = this.#pods.length - replaced.length;
    const updatedReplicas = replicas - (oldPods().length - replaced.length);
    const counts = { replicas, updatedReplicas, readyReplicas: ready, availableReplicas: ready };
    await client.patchStatus(deploymentKind, options, { ...counts, observedGeneration: generation });
    await this.#removePods(replaced);
    if (ready === replicas && oldPods().length === 0) this.#running = generation;
  }

  async #startPod(generation: number, spec: Spec): Promise<void> {
    const { client, options } = this;
    const { namespace, name: owner, secret } = options;
    const set = this.#replicaSet(generation);
    const index = this.#pods.filter((pod) => pod.generation === generation).length;
    const name = index === 0 ? set.name : `${set.name}-${index}`;
    // A garbage collector deletes an object whose owner has another UID.
    const ownedBy = async (kind: KubernetesKind, of: string) => {
      const uid = (await client.get(kind, { namespace, name: of }))?.metadata.uid ?? of;
      return [{ apiVersion: kind.apiVersion, kind: kind.kind, name: of, uid }];
    };
    if (index === 0) {
      await client.create(replicaSetKind, {
        metadata: { ...set, ownerReferences: await ownedBy(deploymentKind, owner) },
        spec: { selector: spec.selector, template: spec.template },
      });
    }
    const ownerReferences = await ownedBy(replicaSetKind, set.name);
    const live = await client.get(secretKind, { namespace, name: secret });
    this.variables = live === undefined ? {} : decoded(secretFormat, live);
    const { metadata } = spec.template;
    const labels = { ...metadata.labels, "pod-template-hash": String(generation) };
    const pod = await client.create(podKind, {
      metadata: { ...metadata, namespace, name, labels, ownerReferences },
      spec: spec.template.spec,
    });
    const state = { running: { startedAt: stringAt(pod.metadata, "creationTimestamp") } };
    const container = { name: "app", image: "app", imageID: "", ready: true, restartCount: 0, state };
    await client.patchStatus(podKind, pod.metadata, { phase: "Running", containerStatuses: [container] });
    this.#pods.push({ name, generation, variables: this.variables });
  }

  async #removePods(pods: readonly Pod[]): Promise<void> {
    for (const { name, generation } of pods) {
      await this.client.delete(podKind, { namespace: this.options.namespace, name });
      this.#pods = this.#pods.filter((pod) => pod.name !== name);
      if (!this.#pods.some((pod) => pod.generation === generation))
        await this.client.delete(replicaSetKind, this.#replicaSet(generation));
    }
  }

  #replicaSet(generation: number) {
    return { namespace: this.options.namespace, name: `${this.options.name}-${generation}` };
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
