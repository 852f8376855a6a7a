#!/usr/bin/env node
import { setTimeout as sleep } from "node:timers/promises";
import { createLog } from "../common/log";
import { runDriver } from "../common/run-driver";
import { readConfig, usesDefaultCredentials } from "./config";
import { createDriver } from "./core/driver";
import { profileFallback } from "./core/profile-fallback";
import { requireDefaultCredentials } from "./core/store";
import { servicesOf } from "./services";

/** How long the start waits for the credentials of a profile. A later warning goes to the later calls. */
const PROFILE_MS = 10_000;

const program = {
  name: "cosi-driver-s3",
  summary: "COSI driver that creates buckets and access keys in an S3 store.",
  variables: {
    COSI_ENDPOINT: "Socket to listen on: unix:///absolute/path.sock",
    AWS_REGION: "Region of the store",
    AWS_ACCESS_KEY_ID: "Administrator's access key ID",
    AWS_SECRET_ACCESS_KEY: "Administrator's secret key",
    S3_DRIVER_S3_ENDPOINT: "URL of the S3 API (default: Amazon S3)",
    S3_DRIVER_BACKEND: "iam, minio, garage, ceph, or s3 for buckets only (default: detected)",
    S3_DRIVER_ADMIN_ENDPOINT: "URL of Garage's admin API",
    S3_DRIVER_ADMIN_TOKEN: "Garage's admin token, instead of access keys",
    S3_DRIVER_SIDECAR: "true beside COSI's sidecar v0.2, which repeats grants (default: false)",
    S3_DRIVER_LOG_LEVEL: "error, info or debug (default: info)",
  },
  manual: "drivers/s3/README.md",
};

runDriver(program, async () => {
  const config = readConfig(process.env);
  const log = createLog(config.logLevel);
  if (usesDefaultCredentials(process.env)) await requireDefaultCredentials(config.store, log);
  const driver = createDriver(config.driverName, config.store, log);
  const { services, calls } = servicesOf(driver, config.store, process.env, log);
  const checked = profileFallback(config.store, process.env, log).then((warning) => {
    if (warning !== undefined) log.info("warning", { warning });
    calls.driverWarning = warning;
  });
  await Promise.race([checked, sleep(PROFILE_MS, undefined, { ref: false })]);
  return {
    socket: config.socket,
    services,
    calls,
    log,
    about: { driver: driver.name, endpoint: driver.endpoint },
    stop: () => driver.stop(),
  };
});
