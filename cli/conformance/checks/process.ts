import { setTimeout as sleep } from "node:timers/promises";
import * as fs from "node:fs";
import type { Check, Problem } from "../check";
import { describeExit } from "../driver-process";
import { expectOk, problem, recommended, verdict } from "../expectations";
import { filesWritten, processesOf } from "../proc";
import { controlOf } from "./socket";

/** Milliseconds after which a call has arrived but is usually unfinished. */
const callUnderWay = 20;
const exitTimeoutMs = 10_000;

export const processChecks: readonly Check[] = [
  {
    ids: { cosi: "GRPC-106", deployment: "DEP-079" },
    needs: ["command"],
    run: async (context) => {
      const { current } = controlOf(context);
      const { idleSeconds } = context.options;
      const before = await context.getInfo();
      await context.pause(idleSeconds * 1000);
      const after = await context.getInfo();
      const problems: (Problem | undefined)[] = [
        expectOk(before, "the driver answers"),
        expectOk(after, "the driver still responds"),
      ];
      if (current.end !== undefined) {
        const sent = `two calls ${idleSeconds} s apart`;
        problems.push({ sent, answered: describeExit(current.end), wanted: "the same process" });
      }
      return verdict(problems, `the pause was ${idleSeconds} s (--idle)`);
    },
  },
  {
    ids: { cosi: "GRPC-108", deployment: "DEP-079" },
    level: "SHOULD",
    needs: ["command", "bucket"],
    run: async (context) => {
      const control = controlOf(context);
      const driver = control.current;
      const fields = context.bucketFields();
      await context.getInfo();
      const call = context.create(fields, { interrupted: true });
      await sleep(callUnderWay);
      driver.signal("SIGTERM");
      const created = await call;
      const end = await driver.ended(exitTimeoutMs);
      const left = fs.existsSync(control.socket);
      context.disconnect();
      await control.restart();
      const problems: Problem[] = [];
      const sent = "SIGTERM during a create";
      if (created.lost !== undefined) {
        problems.push({
          ...problem(created, "the reply to the call in flight"),
          sent: `${sent}: ${created.sent}`,
        });
      }
      if (end?.code !== 0) {
        const answered = end === undefined ? "it kept running" : describeExit(end);
        problems.push({ sent, answered, wanted: "exit status 0" });
      }
      if (left) problems.push({ sent, answered: "the socket still exists", wanted: "no socket" });
      return verdict(problems.map(recommended));
    },
  },
  {
    ids: { cosi: "GRPC-113", deployment: "DEP-081" },
    needs: ["command", "proc"],
    last: true,
    run: (context) => {
      const control = controlOf(context);
      const open = new Set(processesOf(control.current.pid ?? 0).flatMap(filesWritten));
      const created = fs.readdirSync(control.temporaryFolder);
      const sent = "all calls of this run";
      const wanted = "no log file, or a documented one: settings, location, limits";
      const problems = [
        ...[...open].map((file) => ({ sent, answered: `${file} is open for writing`, wanted })),
        ...created.map((name) => ({ sent, answered: `${name} was created in TMPDIR`, wanted })),
      ];
      return verdict(problems);
    },
  },
  {
    ids: { cosi: "GRPC-114", deployment: "DEP-081" },
    needs: ["command", "access"],
    last: true,
    recordsOnly: true,
    run: (context) => {
      const { output } = controlOf(context);
      const hits = [...context.issued].filter((secret) => output.includes(secret)).length;
      const answered = `${hits} of ${context.issued.size} issued secrets appear in the driver's output`;
      const problems = hits === 0 ? [] : [{ sent: "the grants of this run", answered, wanted: "none" }];
      return verdict(problems, "at the log level that the driver was started with");
    },
  },
];
