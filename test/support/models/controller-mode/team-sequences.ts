// Generated sequences for controller mode: a team edits its AppBucket, makes mistakes, and reverts them.
import assert from "node:assert/strict";
import fc from "fast-check";
import { assertCode } from "../../errors";
import { leaveDataCommand, printedMove } from "../../leave-data";
import { bucket as application, minioServer, type Server } from "../../recovery/advice/servers";
import type { ControllerEnvironment } from "./environment";
import { endPendingDeletion, pendingDeletion, type Team, type TeamProgram } from "./team";
import { samples } from "../../samples";

/** The team has no Role in `other-team`, and the classes named `typo` do not exist. */
const edits = [
  "namespace 0",
  "namespace 1",
  "namespace other-team",
  "namespace missing",
  "bucketClassName safe",
  "bucketClassName gold",
  "bucketClassName typo",
  "bucketAccessClassName keys",
  "bucketAccessClassName more-keys",
  "bucketAccessClassName typo",
  "rename",
  "rotate",
  "remove",
] as const;

/** Some edits, and one `pulumi up`. */
export interface Round {
  readonly edits: readonly (typeof edits)[number][];
  /** The team then reverts the edits, and runs `pulumi up` again. It always does that after a mistake. */
  readonly reverts: boolean;
  /** What the platform does with the data if a deletion stays pending. */
  readonly platform: "keep" | "delete";
}

export interface TeamSequence {
  readonly bucketClassName: string;
  readonly protectData: boolean;
  /** A renamed component has its other name as an alias. */
  readonly usesAlias: boolean;
  readonly rounds: readonly Round[];
}

export type Outcome = "applied" | "unusable" | "protected" | "pending" | "terminating" | "bucket left";

export function generateTeamSequence(seed: number): TeamSequence {
  const round = fc.record({
    edits: fc.array(fc.constantFrom(...edits), { minLength: 1, maxLength: 3 }),
    reverts: fc.boolean(),
    platform: fc.constantFrom("keep", "delete"),
  });
  const sequence = fc.record({
    bucketClassName: fc.constantFrom("safe", "gold"),
    protectData: fc.boolean(),
    usesAlias: fc.boolean(),
    rounds: fc.array(round, { minLength: 4, maxLength: 4 }),
  });
  return samples(sequence, seed, 1)[0] ?? assert.fail();
}

/** Runs one sequence on MinIO, and checks the cluster and the store after each update. */
export class TeamSession {
  readonly outcomes = new Set<Outcome>();
  readonly #server: Server;
  readonly #transcript: string[] = [];
  /** The buckets that existed before, or that an output has named since they were left. */
  readonly #accountedFor = new Set<string>();
  readonly #filled = new Set<string>();
  #otherAccounts: readonly string[] = [];
  #rotations = 0;
  #leaveData: Record<string, string> = {};

  constructor(
    private readonly env: ControllerEnvironment,
    private readonly team: Team,
    private readonly sequence: TeamSequence,
  ) {
    this.#server = minioServer(env.store);
  }

  async run(): Promise<void> {
    for (const id of await this.#server.ids()) this.#accountedFor.add(id);
    this.#otherAccounts = await this.#server.accounts();
    const { bucketClassName, protectData, rounds } = this.sequence;
    const first = {
      name: "photos",
      namespace: this.team.namespaces[0],
      bucketClassName,
      bucketAccessClassName: "keys",
      rotation: { trigger: "0" },
      protectData,
    };
    try {
      let deployed: TeamProgram | undefined = first;
      await this.#apply(deployed);
      for (const round of rounds) deployed = await this.#play(round, deployed, first);
      await this.#play({ edits: ["remove"], reverts: false, platform: "delete" }, deployed, first);
    } catch (error) {
      throw new Error(`${JSON.stringify(this.sequence)}\n${this.#transcript.join("\n")}`, { cause: error });
    }
  }

  /** @returns The program that is deployed afterwards. */
  async #play(round: Round, deployed: TeamProgram | undefined, first: TeamProgram) {
    let program = deployed;
    for (const edit of round.edits) program = this.#edit(program ?? deployed ?? first, edit);
    if (!(await this.#settle(program, round, deployed)) || round.reverts) {
      // Reverting a change that has replaced the bucket is another replacement, which `protectData` can stop.
      if (await this.#settle(deployed, round)) return deployed;
      await this.#apply(program);
    }
    return program;
  }

  #edit(program: TeamProgram, edit: Round["edits"][number]): TeamProgram | undefined {
    const [field = "", value = ""] = edit.split(" ");
    if (edit === "remove") return undefined;
    if (edit === "rotate") return { ...program, rotation: { trigger: String(++this.#rotations) } };
    if (edit === "rename") return { ...program, name: program.name === "photos" ? "images" : "photos" };
    return { ...program, [field]: this.team.namespaces[Number(value)] ?? value };
  }

  /**
   * Runs an update, with the platform's help if a deletion stays pending.
   *
   * @returns False if the update was stopped before it deleted anything.
   */
  async #settle(program: TeamProgram | undefined, round: Round, former?: TeamProgram): Promise<boolean> {
    const before = await this.team.objects();
    const { status, output } = await this.#up(program);
    const [, bucket] = pendingDeletion.exec(output) ?? [];
    if (bucket !== undefined && !this.#isUnusable(program)) {
      this.outcomes.add("pending");
      assert.ok((await this.#server.ids()).includes(bucket));
      if (round.reverts && former !== undefined) {
        assertCode(
          (await this.#up(former)).output,
          "ObjectTerminating",
          bucket,
          "a-deletion-that-stays-pending",
        );
        this.outcomes.add("terminating");
      }
      await endPendingDeletion(this.env, bucket, round.platform);
      assert.equal((await this.#server.ids()).includes(bucket), round.platform === "keep");
      await this.#apply(program);
    } else if (status !== "succeeded" || this.#isUnusable(program)) {
      assert.equal(status, "failed");
      const isProtected = output.includes("[DataProtected]");
      assert.ok(isProtected || this.#isUnusable(program), "The update failed without a mistake.");
      if (!isProtected) assert.match(output, /\[ClassNotFound\]|the right namespace\?/);
      this.outcomes.add(isProtected ? "protected" : "unusable");
      const after = await this.team.objects();
      assert.deepEqual(
        before.filter((uid) => !after.includes(uid)),
        [],
        "The failed update deleted objects.",
      );
      return false;
    }
    return true;
  }

  #isUnusable(program: TeamProgram | undefined): boolean {
    if (program === undefined) return false;
    const classes = [program.bucketClassName, program.bucketAccessClassName];
    return !this.team.namespaces.includes(program.namespace) || classes.includes("typo");
  }

  async #apply(program: TeamProgram | undefined): Promise<void> {
    assert.equal((await this.#up(program)).status, "succeeded");
  }

  async #up(program: TeamProgram | undefined) {
    const alias = this.sequence.usesAlias ? (program?.name === "photos" ? "images" : "photos") : undefined;
    const result = await this.#upLeavingData(program && { ...program, alias });
    this.#transcript.push(`> up ${JSON.stringify(program)}: ${result.status}`, result.output);
    const claimed = await this.team.claimedBuckets();
    for (const id of await this.#server.ids()) {
      if (claimed.includes(id) || this.#accountedFor.has(id)) continue;
      assert.ok(
        result.output.includes(id),
        `The output does not name the bucket ${id}, which was left behind.`,
      );
      this.#accountedFor.add(id);
      this.outcomes.add("bucket left");
    }
    if (result.status === "succeeded") await this.#checkApplication(program, claimed);
    return result;
  }

  /** If the update stops because it would leave data behind, the team configures that move and repeats it. */
  async #upLeavingData(program: TeamProgram | undefined) {
    const before = await this.team.objects();
    const result = await this.team.up(program, { leaveData: this.#leaveData });
    if (!leaveDataCommand.test(result.output)) return result;
    this.#transcript.push(`> up ${JSON.stringify(program)}: ${result.status}`, result.output);
    assert.deepEqual([result.status, await this.team.objects()], ["failed", before]);
    this.#leaveData = { ...this.#leaveData, ...printedMove(result.output) };
    return this.team.up(program, { leaveData: this.#leaveData });
  }

  async #checkApplication(program: TeamProgram | undefined, claimed: readonly string[]): Promise<void> {
    this.outcomes.add("applied");
    const accounts = (await this.#server.accounts()).filter((name) => !this.#otherAccounts.includes(name));
    if (program === undefined) {
      assert.deepEqual([accounts, claimed], [[], []]);
      return;
    }
    const secret = await this.team.secret();
    const { BUCKET_NAME: id = "", AWS_ACCESS_KEY_ID: account } = secret;
    // The sidecar revokes the keys of a claim that is being deleted, so such a key would work only for seconds.
    assert.deepEqual([accounts, claimed], [[account], [id]]);
    assert.equal(await application.hasData(secret), this.#filled.has(id));
    await application.write(secret);
    this.#filled.add(id);
  }
}
