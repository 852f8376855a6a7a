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

/** A script that succeeds only if the command has had its effect. */
const PROBES = {
  unshare: "ip link set lo up && mount -o remount,ro,bind /",
  // For a user other than root, setpriv keeps the bounding set and reports no error.
  setpriv: "grep -Eq '^CapBnd:[[:space:]]+0+$' /proc/self/status",
};

/** Skips the test, also in CI, unless the command works for this user. */
export function skipUnlessPermitted(
  context: Mocha.Context,
  [command, ...args]: typeof OWN_NAMESPACES | typeof NO_CAPABILITIES,
): void {
  if (spawnSync(command, [...args, "sh", "-c", PROBES[command]]).status === 0) return;
  skipWithout(context, { name: command, remedy: "run as root on Linux, with iproute2" });
}
