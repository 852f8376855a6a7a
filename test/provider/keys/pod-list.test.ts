import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { lastPodCount, listPods, pauseUntilPoll, pollDelayMs } from "../../../provider/keys/pod-list";
import { KubernetesClient } from "../../../provider/kubernetes/client";
import type { Transport } from "../../../provider/kubernetes/transport";
import { useFakeClock } from "../../support/fake-clock";

/** A fake API server that takes 200 ms for a list, which has the Pods that existed when it began. */
async function clusterWith(count: number) {
  const pods = Array.from({ length: count }, (_, index) => ({ metadata: { name: `pod-${index}` } }));
  const lists: number[] = [];
  const send: Transport["send"] = async ({ about }) => {
    if (about.verb !== "list") return { metadata: { name: "kube-system" } };
    lists.push(Date.now());
    return pause(200, { items: [...pods] });
  };
  return { pods, lists, client: await KubernetesClient.open({ send } as Transport) };
}

describe("the lists of Pods", () => {
  beforeEach(useFakeClock);

  it("have every Pod that existed when the caller asked", async () => {
    const { client, pods } = await clusterWith(1000);
    const callers = Array.from({ length: 20 }, async (_, index) => {
      await pause(index * 70);
      const name = `new-${index}`;
      pods.push({ metadata: { name } });
      return (await listPods(client, "shop")).some(({ metadata }) => metadata.name === name);
    });
    assert.deepEqual(new Set(await Promise.all(callers)), new Set([true]));
  });

  it("are not paced any longer once the run is cancelled", async () => {
    const ctrlC = new AbortController();
    const paused = pauseUntilPoll(0, ctrlC.signal).then(() => "cancelled");
    ctrlC.abort();
    assert.equal(await Promise.race([paused, pause(500, "still waiting")]), "cancelled");
  });

  it("are shared by ten waits among 3,000 Pods, with one list in six seconds", async () => {
    const { client, lists } = await clusterWith(3000);
    await listPods(client, "shop");
    const waits = Array.from({ length: 10 }, async (_, index) => {
      await pauseUntilPoll(lastPodCount(client, "shop"));
      await pause(index * 500);
      for (let poll = 0; poll < 2; poll += 1) {
        await pauseUntilPoll(lastPodCount(client, "shop"));
        // Each poll reads its Secret first.
        await pause(index * 20);
        await listPods(client, "shop");
      }
    });
    await Promise.all(waits);
    const [, first = 0, second = 0] = lists;
    assert.deepEqual([lists.length, Math.round((second - first) / 1000)], [3, 6]);
  });

  it("begin at once in a small namespace", async () => {
    const { client, lists } = await clusterWith(500);
    await listPods(client, "shop");
    const next = listPods(client, "shop");
    assert.equal(lists.length, 2);
    await next;
    assert.deepEqual([lastPodCount(client, "shop"), lastPodCount(client, "mail")], [500, 0]);
  });

  it("are repeated after one second below 1,000 Pods, and after at most ten", () => {
    const delays = [0, 999, 1000, 3000, 3499, 100_000].map((count) => pollDelayMs(count, 60_300));
    assert.deepEqual(delays, [1000, 1000, 1700, 5700, 5700, 9700]);
  });
});
