// Keeps a component from overwriting the entries that a Driver's `credentialsFromSecret` reads.
import { hasAdminApi, s3Variables } from "../../driver/s3-settings";
import { ownedKeys } from "../../kubernetes/adoption";
import { decoded, secretFormat, type DataObjectContent } from "../../kubernetes/data-object-format";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { describe, pathOf, secretKind, type KubernetesObject } from "../../kubernetes/object";
import { stackIdAnnotation, stackIdOfSeed } from "../../kubernetes/ownership";
import type { RunContext } from "../../run/context";
import type { ResolvedDriver } from "../../run/drivers";
import { step } from "../../util/errors";
import { withoutNulls } from "../../util/values";
import { otherSecretName } from "./foreign-secret";

/**
 * Call before the component writes to a Secret that it did not create. That Secret may be where a Driver reads the
 * administrator's credentials, and overwriting them would lock the Driver out of its store.
 *
 * @throws RejectedError if `content` would overwrite such an entry.
 */
export async function requireNoAdministratorEntry(
  ctx: RunContext,
  found: KubernetesObject,
  content: DataObjectContent,
): Promise<void> {
  const [live, managed = []] = [decoded(secretFormat, found), ownedKeys(found)];
  for (const seed of ctx.drivers.seedsWith("settings")) {
    const driver = ctx.drivers.of(seed).settings;
    const store = driver?.s3 ?? driver?.postgres;
    const secret = store?.credentialsFromSecret;
    if (driver === undefined || !secret || pathOf(secret) !== pathOf(content)) continue;
    // An entry that the component already manages is normally no collision, because a second Driver may use the
    // component's key on purpose. It is one if the Driver that issues the key reads that entry, and its value would
    // change.
    const isOwnDriver = stackIdOfSeed(seed) === content.annotations?.[stackIdAnnotation];
    const collisions = keysReadBy(driver).filter(
      (key) =>
        key in content.data && (!managed.includes(key) || (isOwnDriver && live[key] !== content.data[key])),
    );
    if (collisions.length === 0) continue;
    // The Driver may read a Secret of the same name in another cluster, so compare the UIDs.
    const { kubeconfig, context } = store.service ?? secret;
    const driverCluster = await ctx.clusters.connect({ kubeconfig, context });
    if ((await driverCluster.get(secretKind, secret))?.metadata.uid !== found.metadata.uid) continue;
    throw new RejectedError("ForeignObject", [
      `${describe(secretKind, content)} was not changed, because a Driver reads the administrator's credentials from ` +
        `its ${collisions.join(" and ")}.`,
      step(
        `Copy them to another Secret and name that in ${driver.s3 ? "s3" : "postgres"}.credentialsFromSecret, or set another secretName.`,
        otherSecretName(content),
      ),
    ]);
  }
}

/**
 * The keys of the Secret that the Driver reads: those that `credentialsFromSecret` names, and the defaults of the
 * others.
 */
function keysReadBy({ s3, postgres }: ResolvedDriver): string[] {
  const keyPair = {
    accessKeyIdKey: s3Variables.accessKeyId,
    secretAccessKeyKey: s3Variables.secretAccessKey,
  };
  const login = { ...(!postgres?.user && { userKey: "username" }), passwordKey: "password" };
  const defaults = s3 === undefined ? login : hasAdminApi(s3) ? {} : keyPair;
  const inputs = { ...defaults, ...withoutNulls((s3 ?? postgres)?.credentialsFromSecret ?? {}) };
  return Object.entries(inputs).flatMap(([input, key]) => (input.endsWith("Key") ? [String(key)] : []));
}
