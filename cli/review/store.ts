import { canonical } from "../../provider/util/values";
import type { Finding } from "./finding";
import type { PlannedState, PlannedStep } from "./preview";
import { declaredUrn, isAccess, isData } from "./resources";
import { hiddenOrValue, knownProperties, readable, readableText } from "./values";

/** Finds the address of a finding's store, if the preview shows it. */
export function findStores(steps: readonly PlannedStep[]): (finding: Finding) => string | undefined {
  const backed = steps.filter((step) => isData(step) || isAccess(step));
  const declared = new Map(steps.map((step) => [step.urn, declaredUrn(step)]));
  const byUrn = Map.groupBy(backed, ({ urn }) => urn);
  const byDeclared = Map.groupBy(backed, declaredUrn);
  const reported = reportedAddresses(backed);
  return ({ urn, category, object }) => {
    // A Secret has no driver, but its siblings do.
    const own = byUrn.get(urn) ?? byDeclared.get(declared.get(urn) ?? urn) ?? [];
    const isOfNewState = category === "credential-minted" || category === "access-widening";
    const states = own.flatMap(
      ({ before, after }) => (isOfNewState ? (after ?? before) : (before ?? after)) ?? [],
    );
    // An interrupted update can leave an older resource with the same URN in another store.
    const named = states.filter((state) => readableText(state, "accountId", "bucketId") === object);
    const [address, ...others] = new Set(
      (named.length > 0 ? named : states).map(
        (state) => declaredAddress(state) ?? reported.get(bucketKey(state)),
      ),
    );
    return others.length === 0 ? address : undefined;
  };
}

function declaredAddress(state: PlannedState): string | undefined {
  const setting = (key: string) =>
    hiddenOrValue(state.inputs, `driver.s3.${key}`) ?? hiddenOrValue(state.inputs, `driver.postgres.${key}`);
  const [endpoint, region, host] = ["endpoint", "region", "host"].map(setting);
  if (endpoint !== undefined) return hostOf(endpoint);
  if (host !== undefined) return readable(host);
  if (setting("service") !== undefined) {
    const parts = ["name", "namespace"].map((key) => readable(setting(`service.${key}`)));
    return parts.includes(undefined) ? undefined : `${parts.join(".")}.svc`;
  }
  const name = readable(region);
  return name === undefined ? undefined : `Amazon S3 in ${name}`;
}

/** The endpoints that drivers returned with the keys of each bucket. */
function reportedAddresses(steps: readonly PlannedStep[]): ReadonlyMap<string | undefined, string> {
  const found = new Map<string, string>();
  for (const { before } of steps.filter(isAccess)) {
    if (before === undefined || hiddenOrValue(before.inputs, "endpointOverride") !== undefined) continue;
    const [key, host] = [bucketKey(before), hostOf(before.outputs["endpoint"])];
    if (key !== undefined && host !== undefined) found.set(key, host);
  }
  return found;
}

function bucketKey(state: PlannedState): string | undefined {
  const seed = readable(hiddenOrValue(knownProperties(state), "driver.seed"));
  const bucket = readableText(state, "bucketId", "name");
  return seed === undefined || bucket === undefined ? undefined : canonical([seed, bucket]);
}

/** The other parts of a URL can hold credentials. */
function hostOf(endpoint: unknown): string | undefined {
  const url = readable(endpoint);
  return url === undefined
    ? undefined
    : readable(URL.parse(url.includes("://") ? url : `https://${url}`)?.host);
}
