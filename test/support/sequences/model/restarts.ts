// The result of `restartWorkloads`, restated from what a user can observe.
import { knownLimits } from "./known-faults";
import { accessAt } from "./program";
import { isFullUpdate, type Run } from "./world";

export const restartInvariants: Readonly<Record<string, (run: Run) => Iterable<string>>> = {
  *"an update that rotates a key succeeds only if the workloads that it restarted are available"(run) {
    const { keys, stack } = run;
    if (keys === undefined || !isFullUpdate(run)) return;
    for (const { name, isAvailable } of keys.restarted) {
      const held = keys.holdersBefore
        .filter(({ application }) => application === name)
        .map(({ login }) => login);
      const key = [...keys.ended, ...keys.kept].find(({ login }) => held.includes(login));
      const waits = key && accessAt(stack.program, key.place)?.rotation?.waitSeconds !== 0;
      if (isAvailable || !waits || key.accessRemoved) continue;
      if (!knownLimits.restartIsUnchecked.explains(run, name)) yield `${name} is down`;
    }
  },
};
