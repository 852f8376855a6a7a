import assert from "node:assert/strict";
import { setImmediate as turn } from "node:timers/promises";
import { KeyedLock } from "../../../provider/util/locks";

/** Actions that record their start and finish on demand. */
class Recorder {
  readonly running: string[] = [];
  readonly started: string[] = [];
  readonly #ends = new Map<string, () => void>();

  action(name: string): () => Promise<string> {
    return async () => {
      this.started.push(name);
      this.running.push(name);
      await new Promise<void>((resolve) => this.#ends.set(name, resolve));
      this.running.splice(this.running.indexOf(name), 1);
      return name;
    };
  }

  async end(name: string): Promise<void> {
    this.#ends.get(name)?.();
    await turn();
  }
}

describe("KeyedLock", () => {
  it("runs actions with the same key in FIFO order", async () => {
    const lock = new KeyedLock();
    const recorder = new Recorder();
    const all = ["a1", "a2", "a3"].map((name) => lock.run("a", recorder.action(name)));
    await turn();
    for (const name of ["a1", "a2", "a3"]) {
      assert.deepEqual(recorder.running, [name]);
      await recorder.end(name);
    }
    assert.deepEqual(await Promise.all(all), ["a1", "a2", "a3"]);
  });

  it("runs actions with different keys concurrently", async () => {
    const lock = new KeyedLock();
    const recorder = new Recorder();
    const all = ["a", "b"].map((key) => lock.run(key, recorder.action(key)));
    await turn();
    assert.deepEqual(recorder.running, ["a", "b"]);
    await recorder.end("a");
    await recorder.end("b");
    await Promise.all(all);
  });

  it("continues after a failure and reports it only to its caller", async () => {
    const lock = new KeyedLock();
    const failure = lock.run("a", () => Promise.reject(new Error("no")));
    const next = lock.run("a", () => Promise.resolve("yes"));
    await assert.rejects(failure, /no/);
    assert.equal(await next, "yes");
    assert.equal(await lock.run("a", () => Promise.resolve("again")), "again");
  });
});
