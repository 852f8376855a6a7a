import type { Tier } from "../../test/tiers";
import type { StoreName } from "../local/store";
import type { ToolName } from "../toolchain/toolchain";

/** A program of the toolchain, or a set of programs that has its own installer. */
export type Requirement = ToolName | "ceph" | "package-managers";

type Environment = Readonly<NodeJS.ProcessEnv>;

export const storeTools = {
  seaweedfs: "weed",
  "seaweedfs-4.18": "weed-4.18",
  minio: "minio",
  garage: "garage",
  ceph: "ceph",
} as const satisfies Record<StoreName, Requirement>;

/** Some platforms cannot provide these. Outside CI, the tests that use them are then skipped. */
export const optionalTools: readonly Requirement[] = [
  "weed-4.18",
  "minio",
  "garage",
  "ceph",
  "socat",
  "rclone",
];

/** The tools that a test tier uses. Some tests start their own servers even if the user supplies a cluster or store. */
export function toolsOfTests(tier: Tier): readonly Requirement[] {
  if (tier === "test:unit") return [];
  const always: Requirement[] = [...toolsOfDemo({}), ...Object.values(storeTools), "socat"];
  if (tier === "test") return always;
  return [
    ...always,
    "rclone",
    "package-managers",
    "pulumi-language-yaml",
    "actionlint",
    "cosi-recorder",
    "cosi-recorder-v0.1",
    "bucket-operator",
  ];
}

export function toolsOfSoak(environment: Environment): readonly Requirement[] {
  return [
    ...toolsOfDemo(environment),
    ...(isStoreGiven(environment) ? [] : (["weed"] as const)),
    "minio",
    "garage",
  ];
}

/** The tools of the demo, without its store. A cluster that the user supplies needs none. */
export function toolsOfDemo(environment: Environment): readonly ToolName[] {
  return [
    ...toolsOfBench(environment),
    ...(isClusterGiven(environment) ? [] : (["kube-controller-manager"] as const)),
  ];
}

/** The tools of the benchmark. It uses neither a store nor the garbage collector. */
export function toolsOfBench(environment: Environment): readonly ToolName[] {
  return [
    "pulumi",
    "pulumi-language-nodejs",
    "pulumi-resource-kubernetes",
    ...(isClusterGiven(environment) ? [] : (["etcd", "kube-apiserver"] as const)),
  ];
}

export function isStoreGiven(environment: Environment): boolean {
  return (environment["PULUMI_COSI_TEST_S3_ENDPOINT"] ?? "") !== "";
}

function isClusterGiven(environment: Environment): boolean {
  return (environment["PULUMI_COSI_TEST_KUBECONFIG"] ?? "") !== "";
}
