import * as fs from "node:fs";
import * as path from "node:path";
import { status } from "@grpc/grpc-js";
import type { Check, Problem } from "../check";
import type { Context } from "../context";
import { DriverStartError, isServed, type DriverControl } from "../driver-control";
import { describeExit, type ExitStatus } from "../driver-process";
import { codeText } from "../exchange";
import { expectOk, recommended, verdict } from "../expectations";
import { InconclusiveError } from "../inconclusive";
import { listeners, processesOf, type Listener } from "../proc";
import { Wire, type WireReply } from "../wire";

const othersMayEnter = 0o077;
const permissions = 0o777;
/** Time allowed for failing fast, in addition to the normal startup time. */
const failFastMilliseconds = 2_000;

/** For checks that need `command`. */
export function controlOf({ control }: Context): DriverControl {
  if (control === undefined) throw new InconclusiveError("the driver is not started by the check");
  return control;
}

interface WrongStart {
  readonly description: string;
  readonly endpoint: string | undefined;
  readonly folder: string;
}

/** Starts a driver that should exit by itself. `end` is `undefined` if it had to be killed. */
async function startToFail(
  control: DriverControl,
  endpoint: string | undefined,
): Promise<{ end: ExitStatus | undefined; output: string }> {
  const driver = control.spawn(endpoint, {});
  const end = await driver.ended(control.startMilliseconds + failFastMilliseconds);
  const output = driver.stderr;
  driver.signal("SIGKILL");
  await driver.ended(failFastMilliseconds);
  return { end, output };
}

async function wrongStartProblems(control: DriverControl, wrong: WrongStart): Promise<Problem[]> {
  const first = await startToFail(control, wrong.endpoint);
  // A peak in the machine's load can delay one start.
  const { end, output } = first.end === undefined ? await startToFail(control, wrong.endpoint) : first;
  const found = (answered: string, wanted: string): Problem => ({
    sent: wrong.description,
    answered,
    wanted,
  });
  if (end === undefined) return [found("it kept running", "an exit within 2 s, with a status other than 0")];
  const problems: Problem[] = [];
  if (end.code === 0 || end.code === null)
    problems.push(found(describeExit(end), "an exit status other than 0"));
  const { endpointVariable } = control;
  if (!output.includes(endpointVariable)) {
    problems.push(
      found("stderr does not name the variable", `a line on stderr that names ${endpointVariable}`),
    );
  }
  const left = fs.readdirSync(wrong.folder);
  if (left.length > 0) problems.push(found(`it left ${left.join(", ")}`, "no socket"));
  return problems;
}

/** Expects a driver instance to exit with an error. */
async function expectExit(control: DriverControl, endpoint: string, sent: string): Promise<Problem[]> {
  const { end } = await startToFail(control, endpoint);
  if (end !== undefined && end.code !== 0 && end.code !== null) return [];
  const answered = end === undefined ? "it kept running" : describeExit(end);
  return [{ sent, answered, wanted: "an exit with a status other than 0" }];
}

async function staleSocketProblems(context: Context, control: DriverControl): Promise<Problem[]> {
  context.disconnect();
  await control.stop("SIGKILL");
  const sent = "SIGKILL, then a start with the stale socket file";
  try {
    await control.start();
  } catch (error) {
    if (!(error instanceof DriverStartError)) throw error;
    await control.restart();
    return [{ sent, answered: context.mask.applyToDriverText(error.message), wanted: "a successful start" }];
  }
  const info = await context.getInfo();
  const wrong = expectOk(info, "the new driver serves at the old socket file");
  return wrong === undefined ? [] : [{ ...wrong, sent: `${sent}, then ${wrong.sent}` }];
}

async function secondInstanceProblems(context: Context, control: DriverControl): Promise<Problem[]> {
  const sent = "a second start at a socket on which a driver listens";
  const problems = await expectExit(control, control.socket, sent);
  context.disconnect();
  const first = (await isServed(control.socket)) ? await context.getInfo() : undefined;
  if (first?.code !== status.OK) {
    problems.push({
      sent,
      answered: first?.answered ?? "the socket no longer accepts connections",
      wanted: "the first instance keeps serving",
    });
    await control.restart();
  }
  return problems;
}

async function regularFileProblems(control: DriverControl): Promise<Problem[]> {
  const file = control.otherSocket("file");
  const content = "not a socket";
  fs.writeFileSync(file, content);
  const sent = "a start with a regular file at the socket path";
  const problems = await expectExit(control, file, sent);
  const intact = fs.statSync(file, { throwIfNoEntry: false })?.isFile() === true;
  if (!intact || fs.readFileSync(file, "utf8") !== content) {
    problems.push({ sent, answered: "the file was changed or removed", wanted: "an unchanged file" });
  }
  return problems;
}

async function infoOver(listener: Listener, { contract, interrupt }: Context): Promise<WireReply> {
  const wire = new Wire(listener);
  try {
    return await wire.unary(contract.rpcs.getInfo.path, Buffer.alloc(0), failFastMilliseconds, interrupt);
  } finally {
    wire.close();
  }
}

export const socketChecks: readonly Check[] = [
  {
    ids: { cosi: "GRPC-086", deployment: "DEP-071" },
    needs: ["command", "proc"],
    run: async (context) => {
      const control = controlOf(context);
      const problems: Problem[] = [];
      if (!fs.statSync(control.socket).isSocket()) {
        problems.push({
          sent: `a start with ${control.socket}`,
          answered: "no socket there",
          wanted: "a socket",
        });
      }
      const notes: string[] = [];
      for (const listener of processesOf(control.current.pid ?? 0).flatMap(listeners)) {
        const answered = await infoOver(listener, context);
        const where = `TCP ${listener.host} port ${listener.port}`;
        if (answered.code !== status.OK) {
          const how = answered.code === undefined ? answered.lost : codeText(answered.code);
          notes.push(`it also listens on ${where}, where DriverGetInfo returned ${how ?? "no status"}`);
          continue;
        }
        problems.push({
          sent: `DriverGetInfo to ${where}, where the driver listens`,
          answered: "OK (0)",
          wanted: "the contract on the UNIX socket only",
        });
      }
      return verdict(problems, notes.length === 0 ? undefined : notes.join("; "));
    },
  },
  {
    ids: { cosi: "GRPC-093" },
    needs: ["command"],
    run: (context) => {
      const mode = fs.statSync(controlOf(context).socket).mode & permissions;
      const answered = `a socket with mode 0${mode.toString(8)}`;
      const wide = (mode & othersMayEnter) !== 0;
      return verdict(wide ? [{ sent: "a start under umask 000", answered, wanted: "0600" }] : []);
    },
  },
  {
    ids: { cosi: "GRPC-098", deployment: "DEP-075" },
    needs: ["command"],
    run: async (context) => {
      const control = controlOf(context);
      if (control.takesEndpointArgument) {
        return { is: "skipped", reason: "the command gets the endpoint as an argument" };
      }
      return verdict([
        expectOk(await context.getInfo(), `the driver listens at ${control.endpointVariable}`),
      ]);
    },
  },
  {
    ids: { cosi: "GRPC-099", deployment: "DEP-076" },
    needs: ["command"],
    run: async (context) => {
      const control = controlOf(context);
      if (control.takesEndpointArgument) {
        return { is: "skipped", reason: "the command gets the endpoint as an argument" };
      }
      const folder = control.folder("wrong");
      const wrong: readonly Omit<WrongStart, "folder">[] = [
        { description: `a start without ${control.endpointVariable}`, endpoint: undefined },
        { description: "a start with another scheme (tcp://127.0.0.1:0)", endpoint: "tcp://127.0.0.1:0" },
        {
          description: "a start with a path that does not end in .sock",
          endpoint: `unix://${path.join(folder, "driver.socket")}`,
        },
      ];
      const problems: Problem[] = [];
      for (const start of wrong) problems.push(...(await wrongStartProblems(control, { ...start, folder })));
      return verdict(problems);
    },
  },
  {
    ids: { cosi: "GRPC-100", deployment: "DEP-076" },
    needs: ["command"],
    run: async (context) => {
      const control = controlOf(context);
      return verdict(
        [
          ...(await staleSocketProblems(context, control)),
          ...(await secondInstanceProblems(context, control)),
          ...(await regularFileProblems(control)),
        ].map(recommended),
      );
    },
  },
  {
    ids: { cosi: "GRPC-103", deployment: "DEP-077" },
    needs: ["command"],
    run: async (context) => {
      const control = controlOf(context);
      const problems: Problem[] = [];
      const beside = fs
        .readdirSync(control.socketFolder)
        .filter((name) => name !== path.basename(control.socket));
      if (beside.length > 0) {
        problems.push({
          sent: "the calls of this run",
          answered: `${beside.join(", ")} beside the socket`,
          wanted: "the socket alone in its folder",
        });
      }
      const workingDirectory = control.folder("empty");
      context.disconnect();
      await control.stop("SIGTERM");
      fs.rmSync(control.socket, { force: true });
      try {
        await control.start({ workingDirectory, environment: { HOME: undefined } });
        const info = await context.getInfo();
        const wrong = expectOk(info, "the driver serves");
        if (wrong !== undefined) problems.push(wrong);
      } catch (error) {
        if (!(error instanceof DriverStartError)) throw error;
        problems.push({
          sent: "a start in an empty folder, without HOME",
          answered: context.mask.applyToDriverText(error.message),
          wanted: "a successful start",
        });
      }
      context.disconnect();
      await control.restart();
      return verdict(problems);
    },
  },
];
