// Advice about keys and the workloads that hold them.
import type { FakeApplication } from "../holders/fake-application";
import { placesOf } from "../model/program";
import { isAccountOf, listedAccounts, partsOf } from "../model/world";
import type { Advice, Follower } from "./follower";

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
  {
    says: /The Pods of (.*?) use a former Secret, so first make sure that their Pod template names Secret ([\w-]+)\/([\w-]+)/,
    follow: (user, workloads, namespace, name) =>
      changeWorkloads(user, (application) => {
        repair(application);
        // Pulumi writes the template of an annotated application.
        if (application.kind === "annotated" || !workloads.includes(`/${application.name}`)) return;
        // A workload cannot change its namespace, so the user deletes it to deploy it beside the Secret.
        if (workloads.includes(` ${namespace}/${application.name}`))
          application.apply([{ secretRef: { name } }], {});
        else application.delete();
      }),
  },
  {
    says: /Fix their rollout or let it finish|Fix the workload, then run/,
    follow: (user) => changeWorkloads(user, repair),
  },
  { says: /Restart them to give them the new key/, follow: (user) => changeWorkloads(user, restart) },
  {
    says: /did not become available after their restart: .*\. Fix them/,
    follow: (user) => changeWorkloads(user, repair),
  },
  { says: /Restart them or let them finish/, follow: (user) => changeWorkloads(user, restart) },
  {
    says: /copy the data of Secret ([\w-]+)\/([\w-]+)(-before-adoption) into it, restart them and repeat/,
    async follow(user, namespace, name, suffix) {
      const { checker } = user.session;
      const backup = checker.observation.secrets.get(`${namespace}/${name}${suffix}`);
      if (backup === undefined) return false;
      await checker.cluster?.editSecret(namespace, name, backup);
      await user.session.administered();
      return changeWorkloads(user, restart);
    },
  },
  {
    says: /Access (\S+) was not granted.* Instead of --replace, change rotation\.trigger/,
    follow: (user, name) =>
      user.stop.run.command.replace !== undefined &&
      user.changePlan((program) => {
        for (const [, access] of placesOf(program)) if (access.name === name) access.rotations += 1;
      }),
  },
  {
    says: /Correct existingAccount and run pulumi up/,
    follow: (user) =>
      user.changePlan((program) => {
        for (const [, access] of placesOf(program))
          access.pastedKey &&= { ...access.pastedKey, given: access.pastedKey.meant };
      }),
  },
  {
    says: /If the state is older than Secret \S+, import the newer one/,
    follow: ({ session }) => session.importNewerState(),
  },
  {
    says: /with PULUMI_COSI_POD_WAIT_SECONDS=0, then restart the workloads/,
    follow(user) {
      user.options = { ignoresPods: true };
      return true;
    },
  },
  {
    says: /Run `pulumi up --refresh` to issue new credentials/,
    follow(user) {
      user.options = { command: "up", refresh: true };
      return true;
    },
  },
  {
    says: /first apply that with `pulumi up`, without --target/,
    async follow(user) {
      await user.update();
      return true;
    },
  },
  {
    says: /The state lacks the credentials of account (\S+), .* delete the account in the store and run pulumi up/,
    async follow({ session }, name) {
      const { checker } = session;
      const found = [...checker.observation.accounts].map(partsOf).filter(([, account]) => account === name);
      for (const [store, account] of found) {
        // On MinIO, an account is a user and a policy.
        const { minioAccounts } = checker.stores[store];
        await (minioAccounts?.erase(account) ?? checker.stores[store].deleteAccount(account));
      }
      await session.administered();
      return found.length > 0;
    },
  },
  {
    says: /Access (\S+) may have valid credentials.* delete the account in the store and run pulumi state delete/,
    async follow({ session }, name) {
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
    },
  },
];
