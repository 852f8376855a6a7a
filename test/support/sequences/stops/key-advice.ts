// Advice about keys and the workloads that hold them.
import type { FakeApplication } from "../holders/fake-application";
import { placesOf } from "../model/program";
import { copyEntry, keyEntries } from "../model/secret-entries";
import { isAccountOf, listedAccounts, partsOf } from "../model/world";
import { type Advice, type Follower, on } from "./follower";
import { accessIn } from "./subjects";

/** Long enough for Reloader to notice a change, and for the rollout that follows. */
const rolloutMilliseconds = 5 * 60_000;

/** Acts on the workloads that the error names, and gives their rollouts time. */
function changeWorkloads(
  { session, stop }: Follower,
  change: (application: FakeApplication) => void,
): boolean {
  return session.changeTimeline((timeline) => {
    for (const application of timeline.applications)
      if (stop.error.includes(`/${application.name}`)) change(application);
    timeline.advance(rolloutMilliseconds);
  });
}

function repair(application: FakeApplication): void {
  application.stalls = false;
}

function restart(application: FakeApplication): void {
  repair(application);
  application.restart();
}

export const keyAdvice: readonly Advice[] = [
  on("useSecret", (user, { workloads, namespace, name }) =>
    changeWorkloads(user, (application) => {
      repair(application);
      // Pulumi writes the template of an annotated application.
      const workload = workloads.find((each) => each.endsWith(`/${application.name}`));
      if (application.kind === "annotated" || workload === undefined) return;
      // A workload cannot change its namespace, so the user deletes it to deploy it beside the Secret.
      if (workload.endsWith(` ${namespace}/${application.name}`))
        application.apply([{ secretRef: { name } }], {});
      else application.delete();
    }),
  ),
  on("restartWorkloads", (user) => changeWorkloads(user, restart)),
  on("fixWorkloads", (user) => changeWorkloads(user, repair)),
  on("restoreSecret", async (user, { namespace, name, backup: backupName }) => {
    const { checker } = user.session;
    const backup = checker.observation.secrets.get(`${namespace}/${backupName}`);
    if (backup === undefined) return false;
    await checker.cluster?.editSecret(namespace, name, backup);
    await user.session.administered();
    return changeWorkloads(user, restart);
  }),
  on("correctBackup", async ({ session }, { namespace, name, entries }) => {
    const { cluster, stores } = session.checker;
    for (const [id, secret] of keyEntries.filter(([entry]) => entries.includes(entry))) {
      // Two entries with one key would stop a later adoption.
      const key = { accessKeyId: `foreign-new-${id}`, secretAccessKey: `foreign-new-${secret}` };
      await stores.first.minioAccounts?.setSecret(key);
      await cluster?.editSecret(namespace, name, { [id]: key.accessKeyId, [secret]: key.secretAccessKey });
    }
    return session.administered();
  }),
  on("correct", async ({ session, stop }, { input }) => {
    if (input !== "secretKeys" || stop.code !== "SecretNotRotated") return false;
    const { cluster, observation } = session.checker;
    for (const [path, data] of observation.secrets) {
      const [namespace = "", name = ""] = path.split("/");
      if (copyEntry in data) await cluster?.editSecret(namespace, name, { [copyEntry]: "no key" });
    }
    return session.administered();
  }),
  on(
    "rotate",
    (user) =>
      user.stop.run.command.replace !== undefined &&
      user.changePlan((program) => {
        const access = accessIn(user.stop, program);
        if (access !== undefined) access.rotations += 1;
      }),
  ),
  on(
    "correct",
    (user, { input }) =>
      input === "existingAccount" &&
      user.changePlan((program) => {
        for (const [, access] of placesOf(program))
          access.pastedKey &&= { ...access.pastedKey, given: access.pastedKey.meant };
      }),
  ),
  on("importNewerState", ({ session }) => session.importNewerState()),
  on("repeatWith", (user, { variable }) => {
    if (variable !== "PULUMI_COSI_POD_WAIT_SECONDS") return false;
    user.options = { ignoresPods: true };
    return true;
  }),
  // Only an outdated state may be unable to try the key that the user has put into the backup.
  on("repeatWith", ({ stop, variables }, { variable, value }) => {
    if (variable !== "PULUMI_COSI_VERIFY_CREDENTIALS" || !stop.error.includes("cannot try that key"))
      return false;
    variables[variable] = value;
    return true;
  }),
  on("refresh", (user) => {
    user.options = { command: "up", refresh: true };
    return true;
  }),
  on("updateAll", async (user) => {
    await user.update();
    return true;
  }),
  on("deleteAccount", async ({ session }, { accountId: name }) => {
    const { checker } = session;
    const found = [...checker.observation.accounts].map(partsOf).filter(([, account]) => account === name);
    for (const [store, account] of found) {
      // On MinIO, an account is a user and a policy.
      const { minioAccounts } = checker.stores[store];
      await (minioAccounts?.erase(account) ?? checker.stores[store].deleteAccount(account));
    }
    await session.administered();
    return found.length > 0;
  }),
  on("forget", async ({ session }, { of, name }) => {
    if (of !== "access" || name === undefined) return false;
    const { checker, model } = session;
    const entry = model.state.find(
      ({ urn, outputs }) => urn.includes(":BucketAccess::") && outputs["name"] === name,
    );
    if (entry === undefined) return false;
    for (const [store, account] of [...checker.observation.accounts].map(partsOf)) {
      if (isAccountOf(account, name) && !listedAccounts(model.state).includes(account))
        await checker.stores[store].deleteAccount(account);
    }
    await session.administered();
    return session.deleteFromState(entry.urn, name);
  }),
];
