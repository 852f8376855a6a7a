#!/usr/bin/env node
import { accountService } from "../common/account-service";
import { Calls } from "../common/calls/calls";
import { StoreGuard } from "../common/calls/store-guard";
import { deletionPolicyService } from "../common/deletion-policy-service";
import { createLog } from "../common/log";
import { runDriver } from "../common/run-driver";
import { readConfig } from "./config";
import { deploymentSettingsService } from "./contracts/deployment-settings";
import { deploymentV1alpha1 } from "./contracts/deployment-v1alpha1/services";
import { existingDatabaseService } from "./contracts/existing-database";
import { createDriver } from "./core/driver";
import { toDriverError } from "./core/server-error";

const program = {
  name: "deployment-driver-postgres",
  summary: "Deployment Interface driver that creates databases and roles in a PostgreSQL server.",
  variables: {
    Deployment_ENDPOINT: "Socket to listen on: unix:///absolute/path.sock",
    PGHOST: "Host name, address or socket directory of the server",
    PGPORT: "Port of the server (default: 5432)",
    PGUSER: "Administrator role, with CREATEDB and CREATEROLE",
    PGPASSWORD: "Administrator's password",
    PGSSLMODE: "TLS mode, such as verify-full or disable",
    POSTGRES_DRIVER_LOG_LEVEL: "error, info or debug (default: info)",
  },
  manual: "drivers/postgres/README.md",
};

runDriver(program, () => {
  const config = readConfig(process.env);
  const log = createLog(config.logLevel);
  const driver = createDriver(config.driverName, config.server, log);
  const calls = new Calls(log, toDriverError, new StoreGuard(driver.probe));
  return {
    socket: config.socket,
    services: [
      ...deploymentV1alpha1(driver, calls),
      accountService(driver.checks, calls),
      deletionPolicyService(driver.deployments, calls),
      deploymentSettingsService(driver.deployments, calls),
      existingDatabaseService(driver.existing, calls),
    ],
    calls,
    log,
    about: { driver: driver.name, server: `${config.server.host}:${config.server.port}` },
  };
});
