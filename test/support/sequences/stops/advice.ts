// What a user does for each piece of advice. If a message offers several, the first entry here that applies is followed.
import { bucketAdvice, replaceWithAdvice } from "./bucket-advice";
import { type Advice, on } from "./follower";
import { keyAdvice } from "./key-advice";
import { nameAdvice } from "./name-advice";

const storeAdvice: readonly Advice[] = [
  // The next run has the right shell.
  on("useOriginalStore", ({ stop }) => stop.run.command.wrongShell === true),
  on("repeatWith", ({ session, variables, stop }, { variable, value }) => {
    if (variable !== "PULUMI_COSI_ACCEPT_STORE") return false;
    if (stop.run.command.wrongShell === true) return false;
    session.checker.acceptStore(session.model);
    variables[variable] = value;
    return true;
  }),
  // The store responds again in the next run.
  on("checkStore", ({ stop }) => stop.run.command.unreachable !== undefined),
  on("restoreDriver", async (user) => {
    await user.update({ ...user.session.program, keepsOidc: true });
    return user.changePlan((program) => {
      program.keepsOidc = false;
    });
  }),
  on("correctDriver", async (user) => {
    await user.update({ ...user.session.program, keepsOidc: true });
    return true;
  }),
];

export const advice: readonly Advice[] = [
  ...replaceWithAdvice,
  ...storeAdvice,
  ...nameAdvice,
  ...bucketAdvice,
  ...keyAdvice,
];
