import { createRequire } from "node:module";
import * as pulumi from "@pulumi/pulumi";
import type { CompleteProvider } from "../provider/pulumi/hosted";
import { providerFileOf } from "../provider/pulumi/internal-properties";
import { RunContext } from "../provider/run/context";
import { isRecord, plain, readRecord } from "../provider/util/values";

const load = createRequire(__filename);

interface ProviderModule {
  readonly createProvider: (ctx: RunContext) => CompleteProvider<object, object>;
}

/**
 * Runs the provider's `check`, as the first preview of a stack does. Each resource gets a context of its own, which has
 * no state and knows no other resource, because a test file can run many programs under one `setMocks`.
 *
 * @throws Error with the problems that the preview would report.
 */
export async function checkInputs(inputs: Readonly<Record<string, unknown>>): Promise<void> {
  const file = providerFileOf(inputs);
  if (file === undefined) return;
  const ctx = new RunContext();
  // Warnings, such as that about a loopback address, concern a deployment.
  ctx.log.redirect(() => undefined);
  const { createProvider } = load(`pulumi-cosi/provider/${file}`) as ProviderModule;
  const { failures = [] } = await createProvider(ctx).check({}, readRecord(plain(asSent(inputs))));
  if (failures.length > 0) throw new Error(failures.map(({ reason }) => reason).join("\n"));
}

/** Mocks receive an unknown value as an object, and providers as a text. */
function asSent(value: unknown): unknown {
  if (pulumi.isUnknown(value)) return pulumi.runtime.unknownValue;
  if (Array.isArray(value)) return value.map(asSent);
  if (!isRecord(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, asSent(part)]));
}
