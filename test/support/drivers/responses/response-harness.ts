import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { FailedResourceError } from "../../../../provider/pulumi/failed";
import { isRecord } from "../../../../provider/util/values";
import { answers, driverName, paths } from "../../cosi-v1alpha1";
import { SecretScanner } from "../../secret-leaks/secret-scanner";
import type { Answer } from "../../fake-driver";
import { Lifecycle, wire, type Properties } from "../../lifecycle";
import { beginRun, closeConnections } from "../../run";
import { driverReference, quickSettings } from "../../settings";
import { expectedOutcome, type Outcome } from "./expected-outcome";
import { grpcHeaders, okResponse, statusResponse, type RawResponse } from "./raw-response";
import { RawDriver, type RawCall } from "./raw-driver";
import type { Rpc } from "./response-bytes";
import { responseOf, type Reply, type ResponseCase } from "./response-case";
import { credentialsIn, idIn, readFields } from "./wire-decoder";
import { bucketAccessProvider as accessProvider, bucketProvider, driverProvider } from "../../providers";

const unimplemented = 12;
const longestCase = 60_000;
const traceVariable = "PULUMI_COSI_TRACE";
const rpcs = Object.entries(paths) as [Rpc, string][];
/** Shorter strings are not secrets and would match by chance. */
const shortestSecret = 8;

/** Generous timeouts and negligible retry delays. */
const waits = {
  callTimeoutSeconds: 50,
  connectTimeoutSeconds: 50,
  retryBudgetSeconds: 50,
  firstRetryDelayMilliseconds: 1,
};

/** Runs resource operations against a driver that sends invalid responses, and checks the results. */
export class ResponseHarness {
  /** The number of responses sent to the operations under test. */
  sent = 0;
  readonly #driver = new RawDriver((call) => this.#answer(call));
  readonly #bucket = new Lifecycle(bucketProvider);
  readonly #access = new Lifecycle(accessProvider);
  readonly #store = new Lifecycle(driverProvider);
  readonly #unhandled: unknown[] = [];
  /** The properties of a valid bucket and access. */
  #created: { readonly bucket: Properties; readonly access: Properties } = { bucket: {}, access: {} };
  #run = new CaseRun();

  async start(): Promise<this> {
    process.on("unhandledRejection", this.#note);
    process.on("uncaughtException", this.#note);
    process.env[traceVariable] = "1";
    await this.#driver.start();
    const shown = capture();
    try {
      beginRun();
      this.#created = {
        bucket: (await this.#bucket.create(this.#bucketInputs("recorded", "secret/parameter"))).outputs,
        access: (await this.#access.create(this.#accessInputs("secret/parameter"))).outputs,
      };
    } finally {
      shown.release();
    }
    return this;
  }

  async stop(): Promise<void> {
    await closeConnections();
    await this.#driver.stop();
    Reflect.deleteProperty(process.env, traceVariable);
    process.off("unhandledRejection", this.#note);
    process.off("uncaughtException", this.#note);
  }

  /**
   * Runs one case.
   *
   * @throws AssertionError that names the violated property.
   */
  async check(given: ResponseCase): Promise<void> {
    beginRun();

    this.#run = new CaseRun();
    const shown = capture();
    try {
      await inTime(this.#steps(given));
      // Unhandled rejections are reported after the microtasks have run.
      await new Promise((resolve) => setImmediate(resolve));
    } finally {
      shown.release();
    }
    assert.deepEqual(this.#unhandled.splice(0), [], "nothing is thrown beside the step");
    this.#assertSecrets(given, [...shown.lines, ...this.#run.texts]);
  }

  readonly #note = (reason: unknown): void => {
    this.#unhandled.push(reason);
  };

  /** Runs the operation under test, then the user's next command. */
  async #steps(given: ResponseCase): Promise<void> {
    const { parameter, keyId, secretKey } = given.secrets;
    switch (given.rpc) {
      case "getInfo":
        await this.#connect(given);
        break;
      case "create": {
        this.#run.script("create", given.replies, [parameter]);
        const inputs = this.#bucketInputs(given.named ? "photos" : undefined, parameter);
        await this.#create(given, this.#bucket, inputs, "bucketId");
        break;
      }
      case "grant": {
        this.#run.script("grant", given.replies, [parameter]);
        this.#run.script("revoke", given.revokes, [parameter], "granted");
        await this.#create(given, this.#access, this.#accessInputs(parameter), "accountId");
        break;
      }
      case "delete": {
        this.#run.script("delete", given.replies, [parameter]);
        this.#run.recordId("create", String(this.#created.bucket["bucketId"]));
        const outputs = { ...this.#created.bucket, parameters: { password: parameter } };
        await this.#remove(given, this.#bucket, outputs);
        break;
      }
      case "revoke": {
        this.#run.script("revoke", given.replies, [parameter, keyId, secretKey]);
        this.#run.recordId("grant", String(this.#created.access["accountId"]));
        const granted = { protocol: "S3", secrets: { accessKeyID: keyId, accessSecretKey: secretKey } };
        const outputs = { ...this.#created.access, parameters: { password: parameter }, granted };
        await this.#remove(given, this.#access, outputs);
        break;
      }
    }
  }

  /** Requests the driver's name on a new connection. Only the recorded driver may receive further calls. */
  async #connect(given: ResponseCase): Promise<void> {
    await closeConnections();
    this.#run.script("getInfo", given.replies, []);
    this.#run.recordId("create", String(this.#created.bucket["bucketId"]));
    const step =
      given.asks === "driver"
        ? this.#store.create({ ...quickSettings(this.#driver.endpoint), ...waits, logicalName: "store" })
        : this.#bucket.delete(this.#created.bucket);
    const { error } = await this.#attempt<unknown>(step);
    const named = this.#run.answered("getInfo").at(-1)?.id?.toString().toLowerCase();
    if (given.asks === "bucket" && error === undefined) assert.equal(named, driverName);
    const others = this.#run.calls.filter(({ rpc }) => rpc !== "getInfo");
    if (named !== driverName) assert.deepEqual(others, [], "another driver is sent nothing");
    this.#assertIds("delete", "create");
    await closeConnections();
  }

  async #create(
    given: ResponseCase,
    life: Lifecycle,
    inputs: Properties,
    idKey: "bucketId" | "accountId",
  ): Promise<void> {
    const rpc = idKey === "bucketId" ? "create" : "grant";
    const end = idKey === "bucketId" ? "delete" : "revoke";
    const { error, result } = await this.#attempt(life.create(inputs));
    const name = result?.id ?? (error instanceof FailedResourceError ? error.id : "");
    const state = error instanceof FailedResourceError ? error.properties : result?.raw;
    const ending: Outcome = error === undefined ? "done" : state === undefined ? "dropped" : "kept";
    const revoked = this.#run.calls.filter((call) => call.rpc === "revoke").length;
    const good: Reply = {
      kind: "message",
      message: { bytes: this.#validResponse(rpc, name), readable: "yes" },
    };
    const expected = expectedOutcome(rpc, [...given.replies, good], { name, named: given.named });
    const attempts = this.#run.calls.filter((call) => call.rpc === rpc).length;
    if (expected !== undefined) {
      assert.equal(attempts, expected.attempts, "attempts");
      const withdraws = expected.ending === "dropped" && expected.id !== undefined;
      const after = withdraws ? this.#afterWithdrawal(given, name) : expected.ending;
      if (after !== undefined) assert.equal(ending, after, String(error));
      if (withdraws) assert.ok(revoked > 0, "an account that is of no use is revoked");
      else assert.equal(revoked, 0, "nothing is revoked");
      if (ending === "done") assert.equal(state?.[idKey], expected.id);
    }
    const returned = this.#run.answered(rpc).filter(({ id }) => id !== undefined && id.length > 0);
    if (ending === "dropped" && returned.length > 0) assert.ok(revoked > 0, "what was told is not forgotten");
    this.#run.adopt(rpc, name);
    if (state !== undefined) {
      this.#run.texts.push(withoutSecrets(state));
      this.#run.unscript();
      await this.#continue(given, life, inputs, wire(state));
      const lives = this.#run.liveId(rpc, end);
      if (expected !== undefined) assert.deepEqual(lives, [], "nothing is orphaned");
    }
    this.#assertIds(end, rpc);
  }

  /** The outcome of a grant with unusable credentials, given the responses to its revoke. */
  #afterWithdrawal(given: ResponseCase, name: string): Outcome | undefined {
    const good: Reply = { kind: "message", message: { bytes: Buffer.alloc(0), readable: "yes" } };
    const revoke = expectedOutcome("revoke", [...given.revokes, good], { name, named: true });
    if (revoke === undefined) return undefined;
    return revoke.ending === "done" ? "dropped" : "kept";
  }

  async #continue(
    given: ResponseCase,
    life: Lifecycle,
    inputs: Properties,
    state: Properties,
  ): Promise<void> {
    beginRun();
    const outputs = given.next === "up" ? await life.update(state, inputs) : state;
    beginRun();
    await life.delete(outputs);
  }

  async #remove(given: ResponseCase, life: Lifecycle, outputs: Properties): Promise<void> {
    const rpc = given.rpc === "delete" ? "delete" : "revoke";
    const { error } = await this.#attempt(life.delete(outputs));
    const good: Reply = { kind: "message", message: { bytes: Buffer.alloc(0), readable: "yes" } };
    const expected = expectedOutcome(rpc, [...given.replies, good], { name: "", named: true });
    if (expected !== undefined) {
      const attempts = this.#run.calls.filter((call) => call.rpc === rpc).length;
      assert.equal(attempts, expected.attempts, "attempts");
      assert.equal(error === undefined ? "done" : "stays", expected.ending, String(error));
    }
    this.#run.unscript();
    beginRun();
    if (error !== undefined) await life.delete(outputs);
    this.#assertIds(rpc, rpc === "delete" ? "create" : "grant");
  }

  async #attempt<Result>(
    step: Promise<Result>,
  ): Promise<{ readonly error?: Error; readonly result?: Result }> {
    try {
      return { result: await step };
    } catch (error) {
      assert.ok(error instanceof Error && isOurs(error), `no error for a user: ${String(error)}`);
      this.#run.texts.push(error.message);
      if (error instanceof FailedResourceError) this.#run.texts.push(...error.reasons);
      return { error };
    }
  }

  /** Asserts that every delete or revoke uses an ID that the driver returned, byte for byte. */
  #assertIds(rpc: "delete" | "revoke", returnedBy: "create" | "grant"): void {
    for (const call of this.#run.calls.filter((one) => one.rpc === rpc)) {
      const id = idIn(call.body, rpc === "delete" ? 1 : 2) ?? Buffer.alloc(0);
      assert.ok(id.length > 0, `a ${rpc} without an id`);
      assert.ok(
        this.#run.hasReturned(returnedBy, id),
        `a ${rpc} of ${JSON.stringify(id.toString())}, which was not told`,
      );
      if (rpc === "revoke") assert.equal(String(idIn(call.body)), "b1");
    }
    const other = rpc === "delete" ? "revoke" : "delete";
    assert.ok(!this.#run.calls.some((call) => call.rpc === other), `a ${other} beside a ${rpc}`);
  }

  #assertSecrets({ rpc, secrets }: ResponseCase, texts: readonly string[]): void {
    const known: Record<string, string> = { parameter: secrets.parameter };
    if (rpc === "revoke") Object.assign(known, { keyId: secrets.keyId, secretKey: secrets.secretKey });
    if (rpc === "getInfo") Reflect.deleteProperty(known, "parameter");
    for (const [index, secret] of this.#run.grantedSecrets().entries()) known[`handed ${index}`] = secret;
    const all = Object.fromEntries(texts.map((text, index) => [`text ${index}`, text]));
    const found = new SecretScanner(known).find(all);
    const quoted = found.map((line) => `${line}: ${all[line.split(" in ").at(-1) ?? ""] ?? ""}`);
    assert.deepEqual(quoted, [], "no secret is shown");
  }

  #answer(call: RawCall): RawResponse {
    const [rpc] = rpcs.find(([, path]) => path === call.path) ?? [];
    if (rpc === undefined) return statusResponse(unimplemented, "unknown service");
    return this.#run.answer(
      rpc,
      call.body,
      () => this.#validResponse(rpc, nameIn(rpc, call.body)),
      () => {
        this.sent += 1;
      },
    );
  }

  /** A valid response. IDs differ from names, so that tests detect a mix-up. */
  #validResponse(rpc: Rpc, name: string): Buffer {
    const all: Readonly<Record<Rpc, () => Answer>> = {
      getInfo: () => answers.info(),
      create: () => answers.created(`id of ${name}`),
      grant: () => answers.granted(`account of ${name}`),
      delete: () => answers.deleted(),
      revoke: () => answers.revoked(),
    };
    const answer = all[rpc]();
    return answer instanceof Uint8Array ? Buffer.from(answer) : assert.fail("a status");
  }

  #bucketInputs(name: string | undefined, parameter: string): Properties {
    return {
      driver: driverReference(this.#driver.endpoint, waits),
      logicalName: "b",
      deletionPolicy: "Delete",
      parameters: { password: parameter },
      secretParameters: true,
      ...(name === undefined ? {} : { name }),
    };
  }

  #accessInputs(parameter: string): Properties {
    return {
      driver: driverReference(this.#driver.endpoint, waits),
      logicalName: "a",
      bucketName: "b1",
      bucketId: "b1",
      parameters: { password: parameter },
      secretParameters: true,
    };
  }
}

/** The requests and responses of one case. */
class CaseRun {
  readonly calls: { readonly rpc: Rpc; readonly body: Buffer }[] = [];
  /** Error messages and unencrypted state. */
  readonly texts: string[] = [];
  readonly #scripts = new Map<Rpc, { readonly replies: Reply[]; readonly known: () => readonly string[] }>();
  readonly #answered: { readonly rpc: Rpc; readonly message: Buffer; readonly seen: boolean }[] = [];
  readonly #returnedIds: { readonly rpc: Rpc; readonly id: Buffer }[] = [];

  /** @param more Additional secrets that the driver knows because it granted them. */
  script(rpc: Rpc, replies: readonly Reply[], known: readonly string[], more?: "granted"): void {
    this.#scripts.set(rpc, {
      replies: [...replies],
      known: () => (more === undefined ? known : [...known, ...this.grantedSecrets()]),
    });
  }

  /** Sends only valid responses from now on. */
  unscript(): void {
    this.#scripts.clear();
  }

  answer(rpc: Rpc, body: Buffer, fine: () => Buffer, count: () => void): RawResponse {
    this.calls.push({ rpc, body });
    const script = this.#scripts.get(rpc);
    const reply = script?.replies.shift();
    if (script === undefined || reply === undefined) {
      const message = fine();
      this.#note(rpc, message);
      return okResponse(message);
    }
    count();
    const answer = responseOf(reply, script.known());
    const tells = reply.kind !== "status" && reply.message.readable !== "no";
    if (tells && carries(answer, reply.message.bytes)) {
      // A client never sees a message that is followed by an error status.
      this.#note(rpc, reply.message.bytes, answer.trailers["grpc-status"] === "0");
    }
    return answer;
  }

  /** Records an ID that is in the state, or that a program adopts by name. */
  recordId(rpc: Rpc, id: string): void {
    this.#returnedIds.push({ rpc, id: Buffer.from(id) });
  }

  /** After ALREADY_EXISTS, a name used as the ID counts as returned by the driver. */
  adopt(rpc: Rpc, name: string): void {
    if (rpc === "create") this.recordId(rpc, name);
  }

  answered(rpc: Rpc): { readonly id: Buffer | undefined }[] {
    return this.#answered.filter((one) => one.rpc === rpc).map(({ message }) => ({ id: idIn(message) }));
  }

  hasReturned(rpc: Rpc, id: Buffer): boolean {
    return this.#returnedIds.some((returned) => returned.rpc === rpc && returned.id.equals(id));
  }

  /** The last returned ID that has not been deleted or revoked. */
  liveId(rpc: Rpc, end: "delete" | "revoke"): string[] {
    const last = this.answered(rpc).at(-1)?.id;
    if (last === undefined || last.length === 0) return [];
    const ended = this.calls
      .filter((call) => call.rpc === end)
      .map(({ body }) => idIn(body, end === "delete" ? 1 : 2));
    return ended.some((id) => id?.equals(last) === true) ? [] : [last.toString()];
  }

  /** The granted secrets, except those that the driver also put in a non-secret field. */
  grantedSecrets(): string[] {
    const grants = this.#answered
      .filter(({ rpc, seen }) => rpc === "grant" && seen)
      .map(({ message }) => message);
    const open = grants
      .map((message) => `${String(idIn(message))} ${[...keysIn(message)].join(" ")}`)
      .join(" ");
    const values = grants.flatMap((message) =>
      [...credentialsIn(message).values()].flatMap((entry) =>
        [...entry].flatMap(([key, value]) => (/(?:endpoint|region|expiryts)$/i.test(key) ? [] : [value])),
      ),
    );
    return values.filter(
      (value) =>
        value.length >= shortestSecret &&
        !/^(http:|2127-|0001-)/.test(value) &&
        !open.includes(value) &&
        !value.includes("\ufffd"),
    );
  }

  #note(rpc: Rpc, message: Buffer, seen = true): void {
    this.#answered.push({ rpc, message, seen });
    const id = idIn(message);
    if (id !== undefined) this.#returnedIds.push({ rpc, id });
  }
}

/** Whether the response contains the complete message in a gRPC frame. */
function carries({ headers, body = new Uint8Array() }: RawResponse, message: Buffer): boolean {
  return headers?.[":status"] === grpcHeaders[":status"] && Buffer.from(body).includes(message);
}

function keysIn(message: Buffer): string[] {
  const entries = credentialsIn(message);
  return [...entries].flatMap(([entry, map]) => [entry, ...map.keys()]);
}

function nameIn(rpc: Rpc, body: Buffer): string {
  const number = rpc === "grant" ? 2 : 1;
  return readFields(body) === undefined ? "" : String(idIn(body, number));
}

/** The properties that the state stores unencrypted. */
function withoutSecrets(properties: object): string {
  return JSON.stringify(properties, (_key, value: unknown) =>
    isRecord(value) && value[pulumi.runtime.specialSigKey] === pulumi.runtime.specialSecretSig
      ? "[secret]"
      : value,
  );
}

/** Whether the error is meant for users rather than caused by a bug. */
function isOurs({ message }: Error): boolean {
  return /^\[[A-Z]\w+\] /.test(message) && message.length > 20;
}

/** Captures standard output and standard error until released. */
function capture(): { readonly lines: string[]; readonly release: () => void } {
  const lines: string[] = [];
  const released: (() => void)[] = [];
  for (const stream of [process.stdout, process.stderr]) {
    const write = stream.write.bind(stream);
    stream.write = (text: string | Uint8Array): boolean => {
      lines.push(String(text));
      return true;
    };
    released.push(() => {
      stream.write = write;
    });
  }
  const release = (): void => {
    for (const each of released) each();
  };
  return { lines, release };
}

async function inTime(work: Promise<void>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => {
      reject(new Error("the case does not end"));
    }, longestCase);
  });
  try {
    await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
