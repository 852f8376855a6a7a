import { spawnSync } from "node:child_process";
import { skipWithout } from "../stores/start-or-skip";

export const OWN_NAMESPACES = [
  "unshare",
  "--pid",
  "--mount-proc",
  "--net",
  "--fork",
  "--kill-child",
] as const;
export const NO_CAPABILITIES = [
  "setpriv",
  "--bounding-set=-all",
  "--inh-caps=-all",
  "--no-new-privs",
] as const;

/** Skips the test, also in CI, unless this user can run a shell script through the given command. */
export function skipUnlessPermitted(
  context: Mocha.Context,
  [command, ...args]: typeof OWN_NAMESPACES | typeof NO_CAPABILITIES,
  script = "true",
): void {
  if (spawnSync(command, [...args, "sh", "-c", script]).status === 0) return;
  skipWithout(context, { name: command, remedy: "run as root on Linux, with iproute2" });
}
