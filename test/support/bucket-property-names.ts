import assert from "node:assert/strict";
import type * as pulumi from "@pulumi/pulumi";
import { FailedResourceError } from "../../provider/pulumi/failed";
import type { Properties } from "./lifecycle";

/**
 * Wraps a deployment or deployment access provider to use the bucket property names. It shares no code with
 * the product's translation, and fails if the provider calls a deployment a bucket.
 */
export function withBucketPropertyNames(
  given: unknown,
): pulumi.dynamic.ResourceProvider<Properties, Properties> {
  const provider = given as pulumi.dynamic.ResourceProvider<Properties, Properties>;
  return {
    check: async (olds: Properties, news: Properties) => {
      const result = await provider.check?.(toDeploymentNames(olds), toDeploymentNames(news));
      for (const { property } of result?.failures ?? []) assertOfUser(property);
      return { ...result, inputs: toCore(result?.inputs ?? {}) };
    },
    diff: async (id: string, olds: Properties, news: Properties) => {
      const result = await provider.diff?.(id, toDeploymentNames(olds), toDeploymentNames(news));
      return { ...result, replaces: (result?.replaces ?? []).map(coreName) };
    },
    create: async (news: Properties) => {
      const { id, outs } = await failingToCore(provider.create(toDeploymentNames(news)));
      return { id, outs: toCore(outs ?? {}) };
    },
    read: async (id: string, props: Properties = {}) => {
      const result = await provider.read?.(id, toDeploymentNames(props));
      // `read` also returns inputs, which Pulumi's types omit.
      const { inputs = {} } = result as { inputs?: Properties };
      return { id, props: toCore(result?.props ?? {}), inputs: toCore(inputs) };
    },
    update: async (id: string, olds: Properties, news: Properties) => {
      const result = await failingToCore(
        provider.update?.(id, toDeploymentNames(olds), toDeploymentNames(news)),
      );
      return { outs: toCore(result?.outs ?? {}) };
    },
    delete: async (id: string, props: Properties) => provider.delete?.(id, toDeploymentNames(props)),
  };
}

/** Translates the partial state of a failed resource like any other outputs. */
async function failingToCore<Result>(call: Result | Promise<Result>): Promise<Result> {
  try {
    return await call;
  } catch (error) {
    if (!(error instanceof FailedResourceError)) throw error;
    const { message, id, properties, cause } = error;
    throw new FailedResourceError(message, id, toCore(properties), { cause });
  }
}

const userName = (name: string): string =>
  name.replace("bucket", "deployment").replace("Bucket", "Deployment");

function coreName(name: string): string {
  assertOfUser(name);
  const own = ["deploymentName", "deploymentId", "deploymentInfo", "existingDeploymentId"];
  const isOwn = own.includes(name) || /^deployment(Access)?ClassName$/.test(name);
  return isOwn ? name.replace("deployment", "bucket").replace("Deployment", "Bucket") : name;
}

function assertOfUser(name: string): void {
  assert.doesNotMatch(name, /bucket/i, "a name of buckets, for a deployment");
}

/** Translates bucket or access properties to their deployment names. */
export function toDeploymentNames(properties: Properties): Properties {
  return Object.fromEntries(Object.entries(properties).map(([name, value]) => [userName(name), value]));
}

function toCore(properties: Properties): Properties {
  return Object.fromEntries(Object.entries(properties).map(([name, value]) => [coreName(name), value]));
}
