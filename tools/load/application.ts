/**
 * The application that runs in Pods. It uses its bucket twice a second, with an AWS SDK that only the environment
 * configures, and reports each request. It is ready after its first success.
 */
import { randomUUID } from "node:crypto";
import { readFileSync, realpathSync } from "node:fs";
import { connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { isMainThread, Worker } from "node:worker_threads";
import { S3 } from "@aws-sdk/client-s3";

import type { Request } from "./traffic";

const { env } = process;
const bucket = env["BUCKET_NAME"] ?? "";
const pod = env["POD_NAME"] ?? env["HOSTNAME"] ?? "";
const object = { Bucket: bucket, Key: `a/${pod}` };

let key = env["AWS_ACCESS_KEY_ID"];

/** Reads a mounted Secret. The key has already expired, so the SDK asks again for each request. */
function rereadKey(folder: string) {
  // The kubelet switches all files at once, through this link.
  const current = realpathSync(`${folder}/..data`);
  key = readFileSync(`${current}/AWS_ACCESS_KEY_ID`, "utf8");
  const secretAccessKey = readFileSync(`${current}/AWS_SECRET_ACCESS_KEY`, "utf8");
  return Promise.resolve({ accessKeyId: key, secretAccessKey, expiration: new Date() });
}

const keyFolder = env["KEY_FOLDER"];
const s3 = new S3({
  ...(keyFolder === undefined ? {} : { credentials: () => rereadKey(keyFolder) }),
  forcePathStyle: true,
  // A retry would hide a failure.
  maxAttempts: 1,
  // An ObjectBucketClaim has other variables.
  ...(env["BUCKET_HOST"] === undefined
    ? {}
    : { endpoint: `http://${env["BUCKET_HOST"]}:${env["BUCKET_PORT"] ?? ""}`, region: "us-east-1" }),
});
const traffic = connect(Number(env["TRAFFIC_PORT"]), env["TRAFFIC_HOST"]);

async function request(send: () => Promise<unknown>): Promise<boolean> {
  const error = await send().then(
    () => undefined,
    (failure: unknown) => String(failure),
  );
  const report: Request = {
    namespace: env["POD_NAMESPACE"] ?? "",
    workload: env["WORKLOAD"] ?? "",
    pod,
    bucket,
    key,
    error,
  };
  traffic.write(`${JSON.stringify(report)}\n`);
  return error === undefined;
}

async function writeAndRead(): Promise<boolean> {
  const text = randomUUID();
  if (!(await request(() => s3.putObject({ ...object, Body: text })))) return false;
  return request(async () => {
    const { Body } = await s3.getObject(object);
    if ((await Body?.transformToString()) !== text) throw new Error("The object has other content.");
  });
}

function read(): Promise<boolean> {
  return request(async () => {
    const { Contents } = await s3.listObjectsV2({ Bucket: bucket, Prefix: "a/", MaxKeys: 1 });
    const { Body } = await s3.getObject({ Bucket: bucket, Key: Contents?.[0]?.Key });
    await Body?.transformToString();
  });
}

/** Runs a second client on the variables that `envFrom` has prefixed. */
function startSecondClient(prefix: string): void {
  const prefixed = Object.entries(env).filter(([name]) => name.startsWith(prefix));
  const own = Object.fromEntries(prefixed.map(([name, value]) => [name.slice(prefix.length), value]));
  new Worker(__filename, { env: { ...env, ...own } });
}

async function main(): Promise<void> {
  let exitAt = Infinity;
  process.once("SIGTERM", () => (exitAt = Date.now() + 1000 * Number(env["SHUTDOWN_SECONDS"] ?? 0)));
  if (isMainThread && env["SECOND_PREFIX"] !== undefined) startSecondClient(env["SECOND_PREFIX"]);
  const readiness = createServer((probe) => probe.destroy());
  while (Date.now() < exitAt) {
    const succeeded = await (env["READ_ONLY"] === undefined ? writeAndRead() : read());
    if (succeeded && isMainThread && !readiness.listening) readiness.listen(8080);
    await sleep(500);
  }
  traffic.end(() => process.exit());
}

void main();
