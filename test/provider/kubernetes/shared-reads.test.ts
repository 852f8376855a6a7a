import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import fc from "fast-check";
import { KubernetesClient } from "../../../provider/kubernetes/client";
import { secretKind } from "../../../provider/kubernetes/object";
import { SharedReads } from "../../../provider/kubernetes/shared-reads";
import { errorText } from "../../../provider/util/error-text";
import { kubeconfigOf } from "../../support/kubeconfig";
import { openTransport } from "../../../provider/kubernetes/transport";
import { ctx } from "../../support/run";

/** A read that finishes on demand and returns its sequence number. */
class Reader {
  readonly #ends: ((error?: Error) => void)[] = [];

  get count(): number {
    return this.#ends.length;
  }

  readonly read = (): Promise<number> =>
    new Promise((resolve, reject) => {
      const number = this.#ends.length + 1;
      this.#ends.push((error) => {
        if (error === undefined) resolve(number);
        else reject(error);
      });
    });

  async end(number: number, error?: Error): Promise<void> {
    this.#ends[number - 1]?.(error);
    // Lets waiting callers continue.
    await new Promise(setImmediate);
  }
}

describe("shared reads", () => {
  let reader: Reader;
  let reads: SharedReads<number>;
  const get = (key = "one"): Promise<number> => reads.get(key, reader.read);

  beforeEach(() => {
    reader = new Reader();
    reads = new SharedReads(() => undefined);
  });

  it("batch callers that arrive during a read into the next read", async () => {
    const first = get();
    const others = Promise.all([get(), get(), get()]);
    assert.equal(reader.count, 1);
    await reader.end(1);
    assert.equal(await first, 1);
    assert.equal(reader.count, 2);
    const late = get();
    await reader.end(2);
    assert.deepEqual(await others, [2, 2, 2]);
    await reader.end(3);
    assert.equal(await late, 3);
    assert.equal(reader.count, 3);
  });

  it("start immediately if none is in progress", async () => {
    const first = get();
    await reader.end(1);
    await first;
    void get();
    assert.equal(reader.count, 2);
  });

  it("continue after a failure, which only its own callers receive", async () => {
    const first = get();
    const others = [get(), get()];
    const failed = assert.rejects(first, /no answer/);
    await reader.end(1, new Error("no answer"));
    await failed;
    await reader.end(2);
    assert.deepEqual(await Promise.all(others), [2, 2]);
  });

  it("wait for more callers before a read, also before one that was queued", async () => {
    const delays = new Reader();
    reads = new SharedReads(async (key) => {
      assert.equal(key, "one");
      await delays.read();
    });
    const first = Promise.all([get(), get()]);
    assert.equal(reader.count, 0);
    await delays.end(1);
    const during = get();
    assert.equal(delays.count, 1);
    await reader.end(1);
    const after = get();
    assert.equal(reader.count, 1);
    await delays.end(2);
    await reader.end(2);
    assert.deepEqual([await first, await during, await after], [[1, 1], 2, 2]);
  });

  it("never give a caller a read that began before its call, and never overlap", async () => {
    const event = fc.constantFrom("call", "end", "fail", "endDelay", "toggleDelay", "microtask", "turn");
    await fc.assert(
      fc.property(fc.array(event, { maxLength: 40, size: "max" }), async (events) => {
        const [own, delays] = [new Reader(), new Reader()];
        let [isDelayed, ended, answered] = [false, 0, 0];
        const shared = new SharedReads<number>(() =>
          isDelayed ? delays.read().then(() => undefined) : undefined,
        );
        const calls: Promise<boolean>[] = [];
        const call = async () => {
          const begun = own.count;
          const number = await shared
            .get("one", own.read)
            .catch((error: unknown) => Number(errorText(error)));
          answered += 1;
          return number > begun;
        };
        const end = (error?: Error) => {
          assert.ok(own.count <= ended + 1, "Two reads overlap.");
          ended = own.count;
          void own.end(ended, error);
        };
        for (const next of events) {
          if (next === "call") calls.push(call());
          else if (next === "end") end();
          else if (next === "fail") end(new Error(String(own.count)));
          else if (next === "endDelay") void delays.end(delays.count);
          else if (next === "toggleDelay") isDelayed = !isDelayed;
          else await (next === "turn" ? new Promise(setImmediate) : Promise.resolve());
        }
        // At most one read is running and one is queued.
        for (let step = 0; step < 4; step += 1) {
          end();
          await delays.end(delays.count);
        }
        assert.equal(answered, calls.length);
        assert.ok((await Promise.all(calls)).every(Boolean));
      }),
      { numRuns: 300 },
    );
  });

  it("are separate per key", async () => {
    const both = Promise.all([get("one"), get("two")]);
    assert.equal(reader.count, 2);
    await reader.end(1);
    await reader.end(2);
    assert.deepEqual(await both, [1, 2]);
  });
});

describe("lists of objects", () => {
  const requests: string[] = [];
  let answers: number;
  let server: Server;
  let client: KubernetesClient;

  before(async () => {
    server = createServer((request, response) => {
      requests.push(request.url ?? "");
      const isList = request.url?.includes("/secrets") === true;
      answers += isList ? 1 : 0;
      const item = { metadata: { name: `answer-${answers}` } };
      response.writeHead(200, { "Content-Type": "application/json" });
      setTimeout(() => response.end(JSON.stringify(isList ? { items: [item] } : item)), isList ? 50 : 0);
    });
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    const address = server.address();
    const port = typeof address === "object" && address !== null ? address.port : 0;
    const cluster = { server: `http://127.0.0.1:${port}`, "insecure-skip-tls-verify": true };
    client = await KubernetesClient.open(await openTransport(ctx.log, kubeconfigOf(cluster), undefined));
  });

  beforeEach(() => {
    requests.length = 0;
    answers = 0;
  });

  after(() => {
    server.closeAllConnections();
    server.close();
  });

  const names = async (namespace: string): Promise<string[]> =>
    (await client.list(secretKind, { namespace })).map(({ metadata }) => metadata.name);

  it("take two reads for concurrent callers, who all get current data", async () => {
    const first = names("shop");
    const others = Promise.all(Array.from({ length: 20 }, () => names("shop")));
    assert.deepEqual(await first, ["answer-1"]);
    assert.deepEqual(new Set((await others).flat()), new Set(["answer-2"]));
    assert.equal(requests.length, 2);
  });

  it("are separate per namespace", async () => {
    await Promise.all([names("shop"), names("mail")]);
    assert.equal(requests.length, 2);
  });
});
