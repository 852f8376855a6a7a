import assert from "node:assert/strict";
import { decoded, secretFormat } from "../../../../provider/kubernetes/data-object-format";
import { stringAt } from "../../../../provider/kubernetes/fields";
import { secretKind, type KubernetesKind } from "../../../../provider/kubernetes/object";
import {
  bucketAccessKind,
  bucketClaimKind,
  bucketKind,
} from "../../../../provider/models/objectstorage-v1alpha1/kinds";
import { until } from "../../../../tools/load/traffic";
import { s3Client } from "../../../../tools/local/stores/clients";
import { Page } from "../../docs/page";
import { emulateKubectl } from "../../faults/kubectl";
import type { Secret } from "../../recovery/advice/servers";
import type {
  Declaration,
  Executor,
  Invocation,
  Result,
  StackExecutor,
} from "../../sequences/executors/executor";
import type { ControllerEnvironment } from "./environment";

/** The arguments of a team's only AppBucket. */
export interface TeamProgram {
  readonly name: string;
  readonly alias?: string | undefined;
  readonly namespace: string;
  readonly bucketClassName: string;
  readonly bucketAccessClassName: string;
  readonly rotation?: { readonly trigger: string };
  readonly protectData?: boolean;
}

/** The error of a deletion that needs the platform. It names the Bucket. */
export const pendingDeletion = /\[ControllerTimeout\].*\nBucket (\S+) has objects.* the data still exists/;

/** A stack of the simulated engine, run with a team's Role in two namespaces. */
export class Team {
  private constructor(
    private readonly env: ControllerEnvironment,
    private readonly stack: StackExecutor,
    readonly kubeconfig: string,
    readonly namespaces: readonly [string, string],
  ) {}

  static async create(env: ControllerEnvironment, executor: Executor, name: string): Promise<Team> {
    const namespaces = [`${name}-a`, `${name}-b`] as const;
    for (const namespace of namespaces) await env.cluster.createNamespace(namespace);
    return new Team(env, await executor.createStack(name), await env.teamUser(name, namespaces), namespaces);
  }

  /**
   * Runs `pulumi up`, for an empty program with `undefined`. The timeout is short, because some mistakes end only with
   * it. So a slow machine can cause one too, and the command is then repeated, as that error advises.
   */
  up(
    program: TeamProgram | undefined,
    { kubeconfig, ...options }: Pick<Invocation, "refresh" | "leaveData"> & { kubeconfig?: string } = {},
  ): Promise<Result> {
    return this.run(
      { command: "up", program: program ? [declarationOf(program)] : [], ...options },
      kubeconfig,
    );
  }

  /** Runs any command or program, and repeats it after a timeout as {@link up} does. */
  async run(command: Omit<Invocation, "variables">, KUBECONFIG = this.kubeconfig): Promise<Result> {
    const variables = { ...this.env.cluster.variables, KUBECONFIG };
    const invocation = { ...command, variables };
    let earlier = "";
    for (let attempt = 1; ; attempt += 1) {
      const { status, output, steps } = await this.stack.run(invocation);
      if (attempt === 30 || !output.includes("Run the command again to keep waiting"))
        return { status, steps, output: earlier + output };
      earlier += `${output.replace(/^error: [^]*/m, "")}\n`;
    }
  }

  /** The Secret of the application. */
  async secret(): Promise<Secret> {
    const all = (await this.#list(secretKind)).map((secret) => decoded(secretFormat, secret));
    const [secret, ...others] = all.filter((data) => "BUCKET_NAME" in data);
    assert.equal(others.length, 0);
    return secret ?? assert.fail("The team has no Secret.");
  }

  /** The UIDs of the claims, accesses and Secrets that are not being deleted. */
  async objects(): Promise<string[]> {
    const lists = await Promise.all(
      [bucketClaimKind, bucketAccessKind, secretKind].map((kind) => this.#list(kind)),
    );
    return lists.flat().flatMap(({ metadata }) => (metadata.deletionTimestamp ? [] : (metadata.uid ?? [])));
  }

  /** The buckets of the claims that are not being deleted. */
  async claimedBuckets(): Promise<string[]> {
    return (await this.#list(bucketClaimKind)).flatMap((claim) =>
      claim.metadata.deletionTimestamp ? [] : (stringAt(claim, "status", "bucketName") ?? []),
    );
  }

  async #list(kind: KubernetesKind) {
    return (
      await Promise.all(this.namespaces.map((namespace) => this.env.client.list(kind, { namespace })))
    ).flat();
  }
}

function declarationOf({ name, alias, ...args }: TeamProgram): Declaration {
  const options = { aliases: alias === undefined ? [] : [{ name: alias }] };
  return { type: "AppBucket", name, args: { ...args, timeoutSeconds: 1.5 }, options };
}

/** Takes the platform's steps in the manual, and waits until the sidecar has finished the deletion. */
export async function endPendingDeletion(
  { client, store }: ControllerEnvironment,
  bucket: string,
  data: "keep" | "delete",
): Promise<void> {
  if (data === "keep") {
    const blocks = new Page("docs/claims-reference.md").blocks("sh");
    const command = blocks.find((block) => block.includes("deletionPolicy")) ?? assert.fail();
    await emulateKubectl(client, [bucketKind], command.trim().replace("<bucket>", bucket));
  } else {
    const administrator = s3Client(store);
    for (const { Key } of (await administrator.listObjectsV2({ Bucket: bucket })).Contents ?? [])
      await administrator.deleteObject({ Bucket: bucket, Key });
  }
  await until("the deletion", async () => (await client.get(bucketKind, { name: bucket })) === undefined);
}
