import { withDiagnosticsLast, type Step } from "../util/errors";

/**
 * A failed create or update whose backend object may exist. Pulumi keeps the resource in the state: the next
 * `up` calls `update`, and `destroy` calls `delete`.
 */
export class FailedResourceError extends Error {
  override readonly name = "FailedResourceError";
  readonly reasons: readonly string[];
  readonly steps: readonly Step[];

  /**
   * @param id The name that was sent to the driver.
   * @param properties All inputs and outputs, including `__provider`, which `destroy` needs.
   * @param options `steps`: the advice in the message that is not its cause's.
   */
  constructor(
    message: string,
    readonly id: string,
    readonly properties: Readonly<Record<string, unknown>>,
    { steps = [], ...options }: { cause?: unknown; steps?: readonly Step[] } = {},
  ) {
    super(withDiagnosticsLast(message, options.cause), options);
    this.reasons = [this.message];
    this.steps = steps;
  }
}

/** Maps the properties of a {@link FailedResourceError}. Returns other errors unchanged. */
export function withProperties(
  error: unknown,
  change: (properties: Readonly<Record<string, unknown>>) => Readonly<Record<string, unknown>>,
): unknown {
  if (!(error instanceof FailedResourceError)) return error;
  const { message, id, properties, cause, steps } = error;
  return new FailedResourceError(message, id, change(properties), { cause, steps });
}

/**
 * Records that no backend object exists. The resource stays in the state so that its Kubernetes objects are
 * cleaned up.
 */
export function withNothingCreated(error: FailedResourceError): FailedResourceError {
  const { message, id, properties, cause, steps } = error;
  return new FailedResourceError(message, id, { ...properties, nothingMade: true }, { cause, steps });
}
