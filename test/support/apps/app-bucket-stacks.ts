import assert from "node:assert/strict";
import type { Review } from "../../../cli/review/review";
import { decoded, secretFormat } from "../../../provider/kubernetes/data-object-format";
import { secretKind } from "../../../provider/kubernetes/object";
import { driverEnvironment } from "../../../tools/local/store-access";
import { administratorOf } from "../../../tools/local/stores/administrator";
import { reviewOf } from "../cli/review";
import {
  startControllerEnvironment,
  type ControllerEnvironment,
} from "../models/controller-mode/environment";
import { quickProgram } from "../programs/program";
import { Stack } from "../stack";
import { inventory } from "../stores/probes";

export const header = `
import * as k8s from "@pulumi/kubernetes";
import * as cosi from "pulumi-cosi";
const driver = new cosi.Driver("store", { command: ["cosi-driver-s3"] });
`;

/** Gives a suite a store, an API server and stand-in controllers for stacks of the Pulumi CLI. */
export function useAppBucketStacks(...namespaces: string[]) {
  let env: ControllerEnvironment;
  const stacks: Stack[] = [];

  before(async () => {
    env = await startControllerEnvironment();
    for (const namespace of namespaces) await env.cluster.createNamespace(namespace);
  });
  after(async () => {
    for (const stack of stacks) await stack.remove();
    await env.stop();
  });

  async function createStack(source: string, variables: Record<string, string> = {}): Promise<Stack> {
    const all = { ...env.cluster.variables, ...driverEnvironment(env.store), ...quickProgram, ...variables };
    const stack = await Stack.create({ source }, all);
    stacks.push(stack);
    return stack;
  }

  async function variablesIn(namespace: string, name: string): Promise<Record<string, string>> {
    return decoded(secretFormat, await env.cluster.get(secretKind, name, namespace));
  }

  /** What a workload knows from its Secret. */
  async function keyIn(namespace: string, name: string, bucketVariable = "BUCKET_NAME") {
    const variables = await variablesIn(namespace, name);
    const read = (variable: string) => variables[variable] ?? assert.fail(`${name} has no ${variable}`);
    return {
      bucket: read(bucketVariable),
      endpoint: read("AWS_ENDPOINT_URL_S3"),
      region: read("AWS_REGION"),
      accessKeyId: read("AWS_ACCESS_KEY_ID"),
      secretAccessKey: read("AWS_SECRET_ACCESS_KEY"),
    };
  }

  async function findingsOf(stack: Stack): Promise<string[]> {
    const preview = await stack.succeed(["preview", "--json", "--show-replacement-steps", "--show-sames"]);
    const { findings } = JSON.parse((await reviewOf(["-", "--json"], preview)).out) as Review;
    return findings
      .map(({ category, resource, secret }) => `${category} ${resource} ${secret ?? ""}`.trim())
      .sort();
  }

  const storeContents = () => inventory(administratorOf(env.store));

  return { env: () => env, createStack, variablesIn, keyIn, findingsOf, storeContents };
}
