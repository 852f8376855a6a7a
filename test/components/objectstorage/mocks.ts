import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { decodeState } from "../../../provider/pulumi/state-properties";

/** A registered resource with decoded inputs. */
export interface Registered {
  readonly type: string;
  readonly name: string;
  /** Its explicit provider, `<urn>::<id>`; empty for the default one. */
  readonly provider: string;
  readonly inputs: Record<string, unknown>;
}

const uids: Record<string, string> = {
  BucketClaim: "c1a10000-0000-4000-8000-000000000001",
  Bucket: "b0000000-0000-4000-8000-000000000002",
  BucketAccess: "acce5500-0000-4000-8000-000000000003",
};

const credentials = {
  protocol: "S3",
  accessKeyId: "AKIA",
  accessSecretKey: "s3cr3t",
  endpoint: "https://s3.example.com",
  region: "eu-1",
  accessToken: null,
  expiry: null,
};

/** A mock response to a registration. `undefined` selects the default. */
export type Answer = (args: pulumi.runtime.MockResourceArgs) => { id: string; state: object } | undefined;

/** Mock provider responses. Unit tests do not call dynamic providers. */
function outputsOf({ type, inputs }: pulumi.runtime.MockResourceArgs): { id: string; state: object } {
  const own = inputs as Record<string, unknown>;
  switch (type) {
    case "pulumi-nodejs:dynamic/cosi:Driver":
      return { id: "driver", state: { ...own, driverName: "cosi.example.com", seed: "seed" } };
    case "pulumi-nodejs:dynamic/cosi/objectstorage:ClaimBinding": {
      const { claim, existingBucketName } = own as { claim: { uid: string }; existingBucketName?: string };
      return {
        id: existingBucketName ?? `bucket-${claim.uid}`,
        state: { ...own, bucketUid: uids["Bucket"] },
      };
    }
    case "pulumi-nodejs:dynamic/cosi/kubernetes:CustomResourceDefinitions":
      return { id: "definitions", state: { ...own, stackId: "stack-id" } };
    case "pulumi-nodejs:dynamic/cosi:Bucket": {
      const { existingBucketId = "backend-id", name = existingBucketId } = own as Record<string, string>;
      return { id: name, state: { ...own, bucketId: existingBucketId, bucketInfo: null } };
    }
    case "pulumi-nodejs:dynamic/cosi:BucketAccess": {
      const { protocol = "S3" } = own as { protocol?: string };
      const granted = { ...credentials, protocol };
      return {
        id: String(own["name"]),
        state: { ...own, ...granted, accountId: "account", credentials: granted },
      };
    }
    default: {
      const [, , kind = ""] = type.split(":");
      const metadata = { ...(own["metadata"] as object | undefined), uid: uids[kind] };
      return {
        id: `${type}-id`,
        state: type.startsWith("kubernetes:objectstorage") ? { ...own, metadata } : own,
      };
    }
  }
}

/**
 * Runs a program with mocks.
 *
 * @param options `preview` simulates `pulumi preview`; `answer` overrides provider responses.
 * @returns Registered resources, in order.
 * @throws Program and validation errors.
 */
export async function run(
  program: () => void,
  { preview = false, answer = () => undefined }: { preview?: boolean; answer?: Answer } = {},
): Promise<Registered[]> {
  const registered: Registered[] = [];
  await pulumi.runtime.setMocks(
    {
      call: ({ inputs }) => Promise.resolve(inputs as Record<string, unknown>),
      newResource: (args) => {
        registered.push({
          type: args.type,
          name: args.name,
          provider: args.provider ?? "",
          inputs: decodeState(args.inputs as Record<string, unknown>),
        });
        return Promise.resolve(answer(args) ?? outputsOf(args));
      },
    },
    "shop",
    "test",
    preview,
    "organization",
  );
  const failures: unknown[] = [];
  // An invalid argument surfaces as a resource whose inputs fail.
  const note = (error: unknown) => failures.push(error);
  process.on("unhandledRejection", note);
  try {
    await pulumi.runtime.runInPulumiStack(() => {
      program();
      return Promise.resolve();
    });
    await pulumi.runtime.disconnect();
    await setImmediate();
  } finally {
    process.off("unhandledRejection", note);
  }
  if (failures.length > 0) throw failures[0];
  return registered;
}

/** Finds the only resource of a kind (the last part of its type). */
export function only(registered: readonly Registered[], kind: string): Registered {
  const found = registered.filter(({ type }) => type.endsWith(`:${kind}`));
  const [first, ...others] = found;
  if (first === undefined || others.length > 0) {
    throw new Error(
      `${found.length} resources of kind ${kind}: ${registered.map(({ type }) => type).join(", ")}`,
    );
  }
  return first;
}
