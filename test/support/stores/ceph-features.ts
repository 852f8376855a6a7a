import { findCeph, isCephRelease } from "../../../tools/local/stores/ceph-programs";

/** The first major version of Ceph with each behaviour. */
const SINCE = {
  encryption: 17,
  /** Upstream fixed it in a patch release of 18. */
  policySurvivesKeyChange: 18,
  lifecycleSizesAndVersionCount: 19,
  getObjectAttributes: 20,
  roles: 20,
  /** Not known for 19. */
  tenantNeedsMetadataCapability: 20,
};

type Feature = keyof typeof SINCE;

const majors = new Map<string, number>();

/** Whether a store is a Ceph that reports a version with the behaviour. The name `ceph` implies no version. */
export function cephHas(name: string, feature: Feature): boolean {
  if (!isCephRelease(name)) return false;
  const major = majors.get(name) ?? Number.parseInt(findCeph(name)?.version ?? "0");
  majors.set(name, major);
  return major >= SINCE[feature];
}

/** False for the other stores. True for a Ceph that is not available, whose tests then skip or fail. */
export function cephLacks(name: string, feature: Feature): boolean {
  return isCephRelease(name) && !cephHas(name, feature);
}
