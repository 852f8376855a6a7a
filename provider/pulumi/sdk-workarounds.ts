// Code that relies on undocumented behavior of @pulumi/pulumi. Review it when upgrading the SDK, along with
// `engineAddress` in util/host-process.ts, which the driver and Kubernetes layers need.
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import * as pulumi from "@pulumi/pulumi";
import { unknown } from "@pulumi/pulumi/output";
import { isExpected } from "../util/errors";
import type { SecretMask } from "../util/secrets/secret-mask";
import { FailedResourceError } from "./failed";

/** A preview returns a dynamic resource's inputs as its outputs, so a value that `create` computes is `null` there. */
export function unknownIfNull<T>(output: pulumi.Output<T>): pulumi.Output<NonNullable<T>> {
  return output.apply<NonNullable<T>>((value) => value ?? (unknown as never));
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

/** The SDK drops this many frames from a registration's stack: two of its functions and three constructors. */
const sdkFrames = 5;
const packageFolder = path.join(__dirname, "..", "..") + path.sep;

/**
 * Limits the stack trace of the next resource registration to the program's own frames. The SDK stores that trace in
 * the state, so this keeps checkpoints smaller and makes the source position point to the user's line.
 *
 * Other stack traces are unchanged. Does nothing if the SDK does not capture the trace in the expected way.
 *
 * @returns A function that removes the hook. Call it in `finally`.
 */
export function fromProgram(sdkResource: { toString(): string } = pulumi.Resource): () => void {
  const format = Reflect.get(Error, "prepareStackTrace") as typeof Error.prepareStackTrace | undefined;
  const recognized = sdkResource.toString().includes(`Resource.stackTrace(${sdkFrames - 1})`);
  if (format === undefined || !recognized) return () => undefined;
  const restore = (): void => {
    Error.prepareStackTrace = format;
  };
  Error.prepareStackTrace = (error, frames): unknown => {
    if (frames[0]?.getFunctionName() !== "callsites" || frames[1]?.getFunctionName() !== "stackTrace") {
      return format(error, frames);
    }
    restore();
    return format(
      error,
      frames.filter((frame, index) => index < sdkFrames || isProgramFrame(frame)),
    );
  };
  return restore;
}

function isProgramFrame(frame: NodeJS.CallSite): boolean {
  const name = frame.getFileName() ?? "";
  const file = name.startsWith("file:") ? fileURLToPath(name) : name;
  return (
    path.isAbsolute(file) &&
    !file.startsWith(packageFolder) &&
    !file.includes(`${path.sep}node_modules${path.sep}`)
  );
}
