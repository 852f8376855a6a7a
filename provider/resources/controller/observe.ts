import { Progress } from "../../driver/progress";
import type { KubernetesClient } from "../../kubernetes/client";
import { fieldAt, stringAt } from "../../kubernetes/fields";
import { describe, type KubernetesKind, type KubernetesObject } from "../../kubernetes/object";
import { waitForObject } from "../../kubernetes/wait";
import { CosiError } from "../../util/errors";
import type { Logger } from "../../util/logger";
import { ifAllowed, type ControlledKind, type Observation, type RelatedObject } from "./kind";

const eventKind: KubernetesKind = { apiVersion: "v1", kind: "Event", plural: "events" };
const maxEvents = 5;
/** A long wait is explained once, so that the cause can be fixed before the timeout. */
const explainAfterMs = 20_000;

/** Follows the controller's work during one operation. All waits share one timeout. */
export class Observer {
  readonly #started = Date.now();
  readonly #progress: Progress;

  constructor(
    readonly client: KubernetesClient,
    private readonly model: ControlledKind,
    private readonly log: Logger,
    private readonly timeoutSeconds = 600,
  ) {
    this.#progress = new Progress(log);
  }

  /** Reads the current state without waiting. */
  async observe(object: KubernetesObject): Promise<Observation> {
    const reference = this.#bucket(object);
    const [bucket, ...generated] = await Promise.all([
      reference && ifAllowed(this.client.get(reference.kind, reference)),
      ...this.model.generated(object).map((related) => this.client.get(related.kind, related)),
    ]);
    return { object, generated, bucket: bucket ?? undefined };
  }

  /** OS1-083, OBC-109. */
  async untilReady(written: KubernetesObject): Promise<Observation> {
    const { model } = this;
    const self = { ...written.metadata, kind: model.kind };
    const object = model.isReady(written)
      ? written
      : await this.#wait(written, self, "ready", (live) => live === undefined || model.isReady(live));
    if (object === undefined || object.metadata.uid !== self.uid) {
      throw new CosiError(
        "ObjectMissing",
        `${describe(model.kind, self)} was deleted before it became ready. Run \`pulumi up --refresh\`.`,
      );
    }
    const generated = [];
    for (const related of model.generated(object)) {
      generated.push(await this.#wait(object, related, "created", (live) => live !== undefined));
    }
    // The COSI sidecar marks the claim ready before it writes the bucket ID.
    const reference = this.#bucket(object);
    const isReady = (live: KubernetesObject | undefined) =>
      live === undefined || (model.bucket?.isReady?.(live) ?? true);
    const bucket = reference && (await ifAllowed(this.#wait(object, reference, "ready", isReady)));
    return { object, generated, bucket: bucket ?? undefined };
  }

  /** OS1-086, OBC-112: finalizers are never removed. */
  async untilDeleted(object: KubernetesObject): Promise<void> {
    const self = { ...object.metadata, kind: this.model.kind };
    await this.#wait(object, self, "deleted", (live) => live?.metadata.uid !== self.uid);
  }

  async #wait(
    object: KubernetesObject,
    target: RelatedObject,
    state: string,
    done: (live: KubernetesObject | undefined) => boolean,
  ): Promise<KubernetesObject | undefined> {
    const goal = `${describe(target.kind, target)} to be ${state}`;
    const timer = setInterval(() => {
      const elapsed = Date.now() - this.#started;
      this.#progress.report(
        elapsed,
        `Waiting for ${goal} (${Math.round(elapsed / 1000)} s of ${this.timeoutSeconds} s)`,
      );
    }, 1000);
    const explain = async () => {
      this.log.info([`Still waiting for ${goal}.`, ...(await this.#diagnose(object))].join("\n  "));
    };
    // The wait itself reports API errors.
    const explanation = setTimeout(() => void explain().catch(() => undefined), explainAfterMs);
    try {
      const live = await waitForObject(
        this.client,
        target.kind,
        target,
        done,
        this.#started + this.timeoutSeconds * 1000,
      );
      if (done(live)) return live;
    } finally {
      clearInterval(timer);
      clearTimeout(explanation);
    }
    const lines = [
      `Timed out after ${this.timeoutSeconds} s waiting for ${goal}.`,
      ...(await this.#diagnose(object)),
      "Run the command again to keep waiting, or raise timeoutSeconds.",
    ];
    throw new CosiError("ControllerTimeout", this.log.secrets.apply(lines.join("\n")));
  }

  /** OS1-085, OBC-110. */
  async #diagnose(known: KubernetesObject): Promise<string[]> {
    const { client, model } = this;
    const object = (await client.get(model.kind, known.metadata)) ?? known;
    const { namespace = "default", uid = "", finalizers = [], deletionTimestamp } = object.metadata;
    const source = model.source(object);
    const bucket = this.#bucket(object);
    const [observation, found, ...events] = await Promise.all([
      this.observe(object),
      ifAllowed(client.get(source.kind, source)),
      this.#events(namespace, `involvedObject.uid=${uid}`),
      // Events of cluster-scoped objects are in the default namespace.
      bucket
        ? this.#events(
            "default",
            `involvedObject.kind=${bucket.kind.kind},involvedObject.name=${bucket.name}`,
          )
        : [],
    ]);
    const driver =
      stringAt(found, "driverName") ??
      stringAt(found, "provisioner") ??
      stringAt(found, "spec", "driverName");
    const sourceState =
      found === null
        ? "not readable"
        : found === undefined
          ? "not found"
          : `served by ${driver ?? "no driver"}`;
    const cause =
      found === undefined && deletionTimestamp === undefined
        ? `${describe(source.kind, source)} does not exist.`
        : await model.likelyCause(observation, client);
    return [
      `Status: ${JSON.stringify(fieldAt(object, "status") ?? {})}`,
      ...(deletionTimestamp === undefined ? [] : [`Finalizers: ${finalizers.join(", ")}`]),
      `${describe(source.kind, source)}: ${sourceState}`,
      ...(events.flat().length === 0 ? ["Events: none"] : events.flat()),
      `Likely cause: ${cause}`,
    ];
  }

  async #events(namespace: string, fieldSelector: string): Promise<string[]> {
    const events = await ifAllowed(this.client.list(eventKind, { namespace, fieldSelector }));
    if (events === null) return [`Events in namespace ${namespace}: not readable`];
    const time = (event: KubernetesObject) =>
      stringAt(event, "lastTimestamp") ?? stringAt(event, "eventTime") ?? "";
    const lines = [...events]
      .sort((a, b) => time(a).localeCompare(time(b)))
      .map((event) =>
        `Event ${stringAt(event, "reason") ?? ""}: ${stringAt(event, "message") ?? ""}`.replace(
          /\p{Cc}+/gu,
          " ",
        ),
      );
    return [...new Set(lines)].slice(-maxEvents);
  }

  #bucket(claim: KubernetesObject): RelatedObject | undefined {
    const { bucket } = this.model;
    const name = bucket?.name(claim) ?? null;
    return bucket === undefined || name === null ? undefined : { kind: bucket.kind, name };
  }
}
