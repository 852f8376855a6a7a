// Code that relies on undocumented behavior of @pulumi/pulumi. Review it when upgrading the SDK, along with
// `engineAddress` in util/host-process.ts, which the driver and Kubernetes layers need.
import * as pulumi from "@pulumi/pulumi";
import { unknown } from "@pulumi/pulumi/output";
import { isExpected } from "../util/errors";
import type { SecretMask } from "../util/secrets/secret-mask";
import { FailedResourceError } from "./failed";

/** A preview returns a dynamic resource's inputs as its outputs, so a value that `create` computes is `null` there. */
export function unknownIfNull<T>(output: pulumi.Output<T>): pulumi.Output<NonNullable<T>> {
  return output.apply<NonNullable<T>>((value) => value ?? (unknown as never));
}

/** The value of an output, or `undefined` if it is unknown. A resource that takes the promise gets no dependency. */
export function valueWithoutDependencies<T>(output: pulumi.Output<T>): Promise<T | undefined> {
  return (output as unknown as { promise(): Promise<T | undefined> }).promise();
}

/** True in a unit test that has called `setMocks`. The SDK has no public accessor. */
export function isMocked(): boolean {
  return "mocks" in (pulumi.runtime.getMonitor() ?? {});
}

/** The type token of a resource. The SDK has no public accessor. */
export function typeToken(resource: pulumi.Resource): string {
  const type: unknown = Reflect.get(resource, "__pulumiType");
  return typeof type === "string" ? type : "unknown";
}

/**
 * Prepares an error for the dynamic provider host, which prints `${error}: ${error.stack}` and also passes the message
 * to the engine. An expected error is shown once (GRPC-062). Any other keeps its stack, with secrets masked.
 */
export function errorForHost(thrown: unknown, secrets: SecretMask): Error {
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  const origin = error instanceof FailedResourceError && error.cause instanceof Error ? error.cause : error;
  const message = isExpected(error) ? error.message : secrets.apply(error.message);
  const stack =
    isExpected(error) || isExpected(origin) ? "see the resource's error" : secrets.apply(origin.stack ?? "");
  // Concurrent calls can share one error object, so derive from it instead of changing it.
  return Object.create(error, {
    message: { value: message },
    stack: { value: stack },
    toString: { value: () => "pulumi-cosi" },
    ...(error instanceof FailedResourceError ? { reasons: { value: [message] } } : {}),
  }) as Error;
}
