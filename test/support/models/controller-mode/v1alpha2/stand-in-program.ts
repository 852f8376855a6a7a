import { setTimeout as pause } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import type { KubernetesClient } from "../../../../../provider/kubernetes/client";
import { fieldAt, listAt, stringAt } from "../../../../../provider/kubernetes/fields";
import { changeMetadata, changeStatus } from "../../../../../provider/kubernetes/metadata";
import {
  hasAnnotation,
  hasFinalizer,
  pathOf,
  type KubernetesKind,
  type KubernetesObject,
  type ObjectReference,
} from "../../../../../provider/kubernetes/object";
import { openTransport } from "../../../../../provider/kubernetes/transport";
import { errorText } from "../../../../../provider/util/error-text";
import { KeyedLock } from "../../../../../provider/util/locks";
import { Logger } from "../../../../../provider/util/logger";
import { group } from "./crds";

// OS2-025, OS2-026
export const finalizer = `${group}/protection`;
export const annotations = {
  referenced: `${group}/has-bucketaccess-references`,
  claimDeleted: `${group}/bucketclaim-being-deleted`,
  revoked: `${group}/sidecar-cleanup-finished`,
  override: `${group}/controller-management-override`,
} as const;

export const text = (object: unknown, ...path: string[]) => stringAt(object, ...path) ?? "";
export const isDeleted = ({ metadata }: KubernetesObject) => metadata.deletionTimestamp !== undefined;

export interface Condition {
  readonly status: string;
  readonly reason: string;
  readonly message: string;
}

/** The condition `Provisioned`. */
export function provisioned(object: KubernetesObject | undefined): Condition | undefined {
  const found = listAt(object, "status", "conditions").find((one) => text(one, "type") === "Provisioned");
  if (found === undefined) return undefined;
  return { status: text(found, "status"), reason: text(found, "reason"), message: text(found, "message") };
}

export const isReady = (object: KubernetesObject | undefined) => provisioned(object)?.status === "True";

export const reconciling: Condition = { status: "Unknown", reason: "Reconciling", message: "" };
export const succeeded: Condition = { status: "True", reason: "Succeeded", message: "" };
export const deleting: Condition = { status: "False", reason: "Deleting", message: "" };

/** A failure that appears in the object's status. Any other error is only logged, and retried (OS2-043). */
export class Reported extends Error {
  constructor(
    message: string,
    readonly reason = "ResourcesInvalid",
    readonly isFinal = true,
  ) {
    super(message);
  }
}

/** One run of a stand-in program: watches, one pass at a time for each object, and retries. It cannot start twice. */
export abstract class StandInProgram {
  readonly #locks = new KeyedLock();
  readonly #retries = new Map<string, symbol>();
  readonly #client: KubernetesClient;
  #isStopped = false;

  /** @param log Receives the errors that upstream only logs. */
  constructor(
    client: KubernetesClient,
    private readonly log: string[],
  ) {
    this.#client = client;
  }

  protected abstract readonly watched: readonly KubernetesKind[];
  /** Called for each existing object at the start, and then for each change. */
  protected abstract onChange(kind: KubernetesKind, object: KubernetesObject): void;
  protected abstract pass(kind: KubernetesKind, object: KubernetesObject): Promise<void>;
  protected abstract errorPrefix(kind: KubernetesKind): string;

  async start(kubeconfig: string): Promise<void> {
    const transport = await openTransport(new Logger(), kubeconfig, undefined);
    for (const kind of this.watched) {
      const path = `/apis/${kind.apiVersion}/${kind.plural}`;
      const about = { verb: "watch", kind, reference: { name: "*" } };
      // The server rejects watches until a first request has filled the kind's cache.
      await transport.send({ method: "GET", path, query: { resourceVersion: "0" }, about });
      const follow = async () => {
        const query = { watch: "true", resourceVersion: "0" };
        for await (const event of transport.stream({ method: "GET", path, query, about }, 3_600_000)) {
          if (this.#isStopped) return;
          this.onChange(kind, fieldAt(event, "object") as KubernetesObject);
        }
      };
      follow().catch((error: unknown) => this.log.push(errorText(error)));
    }
  }

  /** Like a killed process, a pass that is under way makes no further request, and loses the driver's reply. */
  stop(): void {
    this.#isStopped = true;
  }

  protected requireRunning(): void {
    if (this.#isStopped) throw new Error("stopped");
  }

  protected get client(): KubernetesClient {
    this.requireRunning();
    return this.#client;
  }

  protected enqueue(kind: KubernetesKind, reference: ObjectReference, retryMs = 5): void {
    const key = `${kind.kind} ${pathOf(reference)}`;
    const turn = Symbol(key);
    this.#retries.set(key, turn);
    const isLatest = () => !this.#isStopped && this.#retries.get(key) === turn;
    const step = async () => {
      const object = isLatest() ? await this.client.get(kind, reference) : undefined;
      if (object === undefined) return;
      await this.pass(kind, object).catch(async (error: unknown) => {
        if (!(error instanceof Reported)) throw error;
        const message = this.errorPrefix(kind) + error.message;
        await this.report(kind, object, { status: "False", reason: error.reason, message });
        if (!error.isFinal) throw error;
        this.log.push(`${key}: ${error.message}`);
      });
    };
    this.#locks.run(key, step).catch(async (error: unknown) => {
      if (this.#isStopped) return;
      this.log.push(`${key}: ${errorText(error)}`);
      // OS2-042
      await pause(retryMs, undefined, { ref: false });
      if (isLatest()) this.enqueue(kind, reference, Math.min(2 * retryMs, 1_000_000));
    });
  }

  /** Sets `Provisioned` and other fields of the status. `True` stays until the deletion begins (OS2-035, OS2-044). */
  protected async report(
    kind: KubernetesKind,
    { metadata }: KubernetesObject,
    condition: Condition | undefined,
    fields: Readonly<Record<string, unknown>> = {},
  ): Promise<void> {
    await changeStatus(this.client, kind, metadata, (object) => {
      const current = provisioned(object);
      const next = (isReady(object) && !isDeleted(object) ? current : (condition ?? current)) ?? reconciling;
      const isStored = ([name, value]: [string, unknown]) =>
        isDeepStrictEqual(fieldAt(object, "status", name), value);
      if (object.metadata.uid !== metadata.uid) return undefined;
      if (isDeepStrictEqual(next, current) && Object.entries(fields).every(isStored)) return undefined;
      const lastTransitionTime = new Date().toISOString().replace(/\.\d+/, "");
      const all = { Provisioned: next, ProvisionFailed: reconciling, ResourcesValidated: reconciling };
      const conditions = Object.entries(all).map(([type, one]) => ({ type, ...one, lastTransitionTime }));
      return { ...fields, conditions };
    });
  }

  protected async protect(kind: KubernetesKind, object: KubernetesObject, wanted: boolean): Promise<void> {
    const change = (found: KubernetesObject) => {
      if (hasFinalizer(found, finalizer) === wanted) return undefined;
      const others = (found.metadata.finalizers ?? []).filter((name) => name !== finalizer);
      return { finalizers: wanted ? [...others, finalizer] : others };
    };
    await changeMetadata(this.client, kind, object.metadata, change, object);
  }

  protected async annotate(kind: KubernetesKind, reference: ObjectReference, key: string, wanted: boolean) {
    return changeMetadata(this.client, kind, reference, (found) =>
      hasAnnotation(found, key) === wanted ? undefined : { annotations: { [key]: wanted ? "" : null } },
    );
  }
}
