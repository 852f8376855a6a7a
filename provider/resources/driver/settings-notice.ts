import type { DriverReference } from "../../driver/reference";
import { connectionSettingsOf } from "../../driver/settings";
import { hosted } from "../../pulumi/hosted";
import { withTypeValidation } from "../../pulumi/inputs/type-validation";
import type { RunContext } from "../../run/context";
import { processContext } from "../../run/process-context";
import { check } from "./plan";
import { referenceTo, type DriverInputs } from "./state";

interface Notice {
  /** A `DriverReference` as JSON. It is no output, so a later refresh of the notice passes nothing on. */
  readonly declaredSettings?: string;
  /** The same for the settings in the Driver's state entry, which an update has validated. */
  readonly storedSettings?: string;
}

const readOnly = {
  diff: () => Promise.resolve({ changes: false }),
  create: () => Promise.reject(new Error("a SettingsNotice cannot be created")),
  read: (id: string) => Promise.resolve({ id }),
  update: () => Promise.resolve({}),
  delete: () => Promise.resolve(),
};

/** The notice is only ever read. Its id is the name of the Driver. */
export function createProvider(ctx: RunContext) {
  const validator = withTypeValidation<DriverInputs, object>("Driver", {
    ...readOnly,
    check: (olds, news) => Promise.resolve(check(ctx, olds, news)),
  });

  /** Pulumi has not checked the declaration. An invalid one could, for example, send credentials without TLS. */
  async function record(logicalName: string, declared: DriverReference): Promise<void> {
    const inputs = { ...connectionSettingsOf(declared), driverName: declared.driverName, logicalName };
    const { failures = [] } = await validator.check(inputs, inputs);
    if (failures.length === 0) ctx.drivers.record(referenceTo(declared));
    for (const { property, reason } of failures) {
      const problem = `${property} ${reason}`.trim();
      ctx.log.warn(
        "driver",
        logicalName,
        `uses its stored settings, because the declared ones are invalid: ${problem}`,
      );
    }
  }

  return hosted<Notice, Notice>(ctx, {
    ...readOnly,
    check: (_olds, inputs) => Promise.resolve({ inputs }),
    async read(id, { declaredSettings, storedSettings } = {}) {
      if (declaredSettings !== undefined) await record(id, JSON.parse(declaredSettings) as DriverReference);
      if (storedSettings !== undefined)
        await ctx.drivers.recordEntry(referenceTo(JSON.parse(storedSettings) as DriverReference));
      return { id, props: {} };
    },
  });
}

export const provider = createProvider(processContext);
