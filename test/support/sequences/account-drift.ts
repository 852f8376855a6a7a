// The operations after which the store and the state disagree about an account. Each ends with an update or a revert that settles it.
import assert from "node:assert/strict";
import { fieldAt } from "../../../provider/kubernetes/fields";
import { bucketIn, type AccessSpec, type Program, type Slot } from "./model/program";
import type { Session } from "./session";

const refreshingUp = { command: "up", refresh: true, skipPreview: true } as const;

function editMain(
  session: Session,
  slot: Slot,
  change: (access: AccessSpec, program: Program) => void,
): boolean {
  return session.edit((program) => {
    const access = bucketIn(program, slot)?.accesses.main;
    if (access !== undefined) change(access, program);
  });
}

/** The administrator changes an account's secret or rights, or disables it for the time of an update. */
export async function changeAccount(
  session: Session,
  slot: Slot,
  what: "secret" | "rights" | "status",
): Promise<boolean> {
  const { key, accounts } = (await session.deployedKey(slot)) ?? {};
  if (key === undefined || accounts === undefined) return session.hasRun;
  if (what === "secret") await accounts.setSecret({ ...key, secretAccessKey: "set-by-the-administrator" });
  else if (what === "rights") await accounts.widen(key.accessKeyId);
  else await accounts.setStatus(key.accessKeyId, "disabled");
  Object.assign(key, { isDeleted: what !== "rights", isDisabled: what === "status" });
  await session.administered();
  await session.run(refreshingUp);
  if (what !== "status") return true;
  const deployed = session.model.state.some(({ outputs }) => outputs["accountId"] === key.accessKeyId);
  // The program is applied, so nothing but a schedule can have replaced the key.
  assert.ok(deployed, `the update has replaced the disabled account ${key.accessKeyId}`);
  await accounts.setStatus(key.accessKeyId, "enabled");
  Object.assign(key, { isDeleted: false, isDisabled: false });
  return session.administered();
}

/** The administrator overwrites an account's policy with one that has no record. The steps for a leak follow. */
export async function removeRecord(session: Session, slot: Slot): Promise<boolean> {
  const { key, accounts } = (await session.deployedKey(slot)) ?? {};
  if (key === undefined || accounts === undefined) return session.hasRun;
  await accounts.removeRecord(key.accessKeyId);
  await session.administered();
  editMain(session, slot, (access) => {
    access.rotations += 1;
    access.rotation = { ...access.rotation, overlapHours: 0, whenInUse: "revoke" };
  });
  await session.deploy();
  return true;
}

/** The user pastes a deployed key into `existingAccount`, with a mistake. The key must stay, and the edit is reverted. */
export async function pasteWrongKey(
  session: Session,
  slot: Slot,
  mistake: "id" | "secret",
): Promise<boolean> {
  const { key } = (await session.deployedKey(slot)) ?? {};
  if (key === undefined) return session.hasRun;
  const { accessKeyId, secretAccessKey } = key;
  const entry = session.model.state.find(({ outputs }) => outputs["accountId"] === accessKeyId);
  // After a rotation, the access ignores `existingAccount`.
  if ((fieldAt(entry?.outputs, "rotation", "generation") ?? 0) !== 0) return session.hasRun;
  const meant = { accountId: accessKeyId, accessKeyId, secretAccessKey };
  const wrong =
    mistake === "id" ? { accountId: "mistyped", accessKeyId: "mistyped" } : { secretAccessKey: "mistyped" };
  const isEdited = editMain(session, slot, (access) => {
    if (access.alsoReads === undefined) access.pastedKey = { given: { ...meant, ...wrong }, meant };
  });
  return isEdited ? session.run({ command: "up", skipPreview: true }) : session.hasRun;
}

/** Replaces a key, and then restores the store's accounts from a backup that was made before. */
export async function restoreStore(session: Session, slot: Slot, by: "trigger" | "rights"): Promise<boolean> {
  const { key: old, accounts } = (await session.deployedKey(slot)) ?? {};
  if (old === undefined || accounts === undefined) return session.hasRun;
  const restore = await accounts.backUp(old);
  editMain(session, slot, (access) => {
    // A claim's access gets other rights only with a new key.
    if (by === "rights") access.mode = access.mode === "ro" ? "rw" : "ro";
    if (by === "trigger" || access.hasClass || bucketIn(session.program, slot)?.isClaim)
      access.rotations += 1;
  });
  const { key } = (await session.deployedKey(slot)) ?? {};
  if (key === undefined || key.account === old.account) return true;
  await accounts.erase(key.accessKeyId);
  await restore();
  key.isDeleted = true;
  old.isRevived = true;
  await session.administered();
  await session.run(refreshingUp);
  old.isRevived = false;
  return true;
}

/** Rotates a core access and renames it, and then declares a second one with its first name and its terms. */
export async function reuseName(session: Session, slot: Slot): Promise<boolean> {
  const bucket = bucketIn(session.program, slot);
  const first = bucket?.accesses.main;
  if (first === undefined || bucket?.isApp || bucket?.isClaim || bucket?.accesses.second) return false;
  if (first.serviceAccount !== undefined || !(await session.deploy())) return session.hasRun;
  const changes: Parameters<typeof editMain>[2][] = [
    (access) => (access.rotations += 1),
    (access, program) => {
      program.renames += 1;
      Object.assign(access, {
        name: `${slot}-renamed${program.renames}`,
        aliases: [...access.aliases, access.name],
      });
    },
    // Pulumi rejects a name that is still an alias.
    (access) => (access.aliases = []),
    (_access, program) =>
      Object.assign(bucketIn(program, slot)?.accesses ?? {}, { second: { ...first, aliases: [] } }),
  ];
  for (const change of changes)
    if (!editMain(session, slot, change) || !(await session.deploy())) return true;
  await session.run(refreshingUp);
  return true;
}
