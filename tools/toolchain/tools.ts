import {
  actionlintRelease,
  etcdRelease,
  kubernetesRelease,
  noRelease,
  pulumiKubernetesRelease,
  pulumiRelease,
  pulumiYamlRelease,
  seaweedfsRelease,
} from "./release/recipes";
import type { Tool, InstallLocation } from "./tool";

const PULUMI = "3.281.0";
const KUBERNETES = "1.37.2";

/** `pulumi import --file`, which takes a dynamic resource's recorded inputs, came with 3.254.0. */
const userPulumi = { kind: "path", versionArguments: ["version"], minimum: "3.254.0" } as const;

/** Selectable fields of custom resources are on by default from 1.31 on. */
const userKubernetes = {
  kind: "path",
  // The variable of controller-runtime's setup-envtest.
  folderVariable: "KUBEBUILDER_ASSETS",
  versionArguments: ["--version"],
  minimum: "1.31.0",
} as const satisfies InstallLocation;

const kubernetesConda = { package: "kubernetes-server", version: "1.34.3" };

const kubernetesLdflags = `-s -w -X k8s.io/component-base/version.gitVersion=v${KUBERNETES}`;

/** All tools, by name. */
export const tools = {
  pulumi: {
    name: "pulumi",
    version: PULUMI,
    user: userPulumi,
    release: pulumiRelease(PULUMI),
    go: {
      module: "pulumi",
      package: "github.com/pulumi/pulumi/pkg/v3/cmd/pulumi",
      ldflags: `-s -w -X github.com/pulumi/pulumi/sdk/v3/go/common/version.Version=v${PULUMI}`,
    },
  },
  "pulumi-language-nodejs": {
    name: "pulumi-language-nodejs",
    version: "3.62.0",
    user: { kind: "beside", tool: "pulumi", place: userPulumi },
    // It comes in the same archive.
    release: pulumiRelease(PULUMI),
    go: {
      module: "pulumi-language-nodejs",
      package: "github.com/pulumi/pulumi/sdk/v3/nodejs/cmd/pulumi-language-nodejs",
      ldflags: "-s -w",
    },
  },
  "pulumi-language-yaml": {
    name: "pulumi-language-yaml",
    version: "1.25.0",
    user: { kind: "beside", tool: "pulumi", place: userPulumi },
    release: pulumiYamlRelease("1.25.0"),
    go: {
      module: "pulumi-language-yaml",
      package: "github.com/pulumi/pulumi-yaml/cmd/pulumi-language-yaml",
      ldflags: "-s -w",
    },
  },
  "pulumi-language-python": {
    name: "pulumi-language-python",
    version: "3.62.0",
    user: { kind: "beside", tool: "pulumi", place: userPulumi },
    release: pulumiRelease(PULUMI),
    go: {
      module: "pulumi-language-python-go",
      package: "github.com/pulumi/pulumi/sdk/v3/python/cmd/pulumi-language-python",
      ldflags: "-s -w",
      beside: { module: "github.com/pulumi/pulumi/sdk/v3", file: "python/cmd/pulumi-language-python-exec" },
    },
  },
  "pulumi-language-go": {
    name: "pulumi-language-go",
    version: "3.62.0",
    user: { kind: "beside", tool: "pulumi", place: userPulumi },
    release: pulumiRelease(PULUMI),
    go: {
      module: "pulumi-language-python-go",
      package: "github.com/pulumi/pulumi/sdk/v3/go/pulumi-language-go",
      ldflags: "-s -w",
    },
  },
  "pulumi-resource-kubernetes": {
    name: "pulumi-resource-kubernetes",
    version: "4.25.0",
    user: { kind: "pulumi-plugin", plugin: "kubernetes" },
    release: pulumiKubernetesRelease("4.25.0"),
    go: {
      module: "pulumi-resource-kubernetes",
      package: ".",
      ldflags: "-s -w",
      embedded: {
        module: "github.com/pulumi/pulumi-kubernetes/provider/v4",
        files: [
          "cmd/pulumi-resource-kubernetes/schema.json",
          "cmd/pulumi-resource-kubernetes/terraform-mapping.json",
        ],
        versioned: "schema.json",
      },
    },
  },
  etcd: {
    name: "etcd",
    version: "3.7.3",
    user: {
      kind: "path",
      folderVariable: "KUBEBUILDER_ASSETS",
      versionArguments: ["--version"],
      minimum: "3.4.16",
    },
    release: etcdRelease("3.7.3"),
    conda: { package: "etcd", version: "3.4.16" },
    go: { module: "etcd", package: "go.etcd.io/etcd/server/v3", ldflags: "-s -w" },
  },
  "kube-apiserver": {
    name: "kube-apiserver",
    version: KUBERNETES,
    user: userKubernetes,
    release: kubernetesRelease("kube-apiserver", KUBERNETES),
    conda: kubernetesConda,
    go: {
      module: "kubernetes",
      package: "k8s.io/kubernetes/cmd/kube-apiserver",
      ldflags: kubernetesLdflags,
    },
  },
  "kube-controller-manager": {
    name: "kube-controller-manager",
    version: KUBERNETES,
    user: userKubernetes,
    release: kubernetesRelease("kube-controller-manager", KUBERNETES),
    conda: kubernetesConda,
    go: {
      module: "kubernetes",
      package: "k8s.io/kubernetes/cmd/kube-controller-manager",
      ldflags: kubernetesLdflags,
    },
  },
  "kube-scheduler": {
    name: "kube-scheduler",
    version: KUBERNETES,
    user: userKubernetes,
    release: kubernetesRelease("kube-scheduler", KUBERNETES),
    conda: kubernetesConda,
  },
  // Debian 12 has containerd 1.6, which limits the version. A kubelet may be three minor versions behind its API server.
  kubelet: {
    name: "kubelet",
    version: kubernetesConda.version,
    user: userKubernetes,
    release: kubernetesRelease("kubelet", kubernetesConda.version),
    conda: kubernetesConda,
  },
  weed: {
    name: "weed",
    version: "4.53",
    user: { kind: "path", versionArguments: ["version"], minimum: "4.53" },
    release: seaweedfsRelease("4.53"),
    go: {
      module: "seaweedfs",
      package: "github.com/seaweedfs/seaweedfs/weed",
      ldflags: "-s -w",
    },
  },
  // A SeaweedFS whose IAM API has no user tags.
  "weed-4.18": {
    name: "weed-4.18",
    version: "4.18",
    user: { kind: "path", versionArguments: ["version"], minimum: "4.18" },
    release: seaweedfsRelease("4.18", "weed-4.18"),
    conda: { package: "seaweedfs", version: "4.18", program: "weed" },
  },
  minio: {
    name: "minio",
    version: "2025-01-20",
    user: { kind: "path", versionArguments: ["--version"], minimum: "2025-01-20" },
    release: () => ({ absent: "no download with a checksum is pinned" }),
    conda: { package: "minio-server", version: "2025.01.20.14.49.07" },
  },
  garage: {
    name: "garage",
    version: "2.2.0",
    user: { kind: "path", versionArguments: ["--version"], minimum: "2.2.0" },
    release: () => ({ absent: "no download with a checksum is pinned" }),
    conda: { package: "garage", version: "2.2.0" },
  },
  versitygw: {
    name: "versitygw",
    version: "1.8.0",
    user: { kind: "path", versionArguments: ["--version"], minimum: "1.8.0" },
    release: () => ({ absent: "no download with a checksum is pinned" }),
    go: {
      module: "versitygw",
      package: "github.com/versity/versitygw/cmd/versitygw",
      ldflags: "-s -w -X main.Version=v1.8.0",
    },
  },
  // Reads the generated rclone.conf. `override.ca_cert` requires 1.71.
  rclone: {
    name: "rclone",
    version: "1.73.3",
    user: { kind: "path", versionArguments: ["version"], minimum: "1.71.0" },
    release: () => ({ absent: "no download with a checksum is pinned" }),
    conda: { package: "rclone", version: "1.73.3" },
  },
  // Clients of the application suite.
  restic: {
    name: "restic",
    version: "0.18.1",
    user: { kind: "path", versionArguments: ["version"], minimum: "0.18.0" },
    release: () => ({ absent: "no download with a checksum is pinned" }),
    conda: { package: "restic", version: "0.18.1" },
  },
  s5cmd: {
    name: "s5cmd",
    version: "2.3.0",
    user: { kind: "path", versionArguments: ["version"], minimum: "2.3.0" },
    release: () => ({ absent: "no download with a checksum is pinned" }),
    conda: { package: "s5cmd", version: "2.3.0" },
  },
  litestream: {
    name: "litestream",
    version: "0.5.10",
    user: { kind: "path", versionArguments: ["version"], minimum: "0.5.10" },
    release: () => ({ absent: "no download with a checksum is pinned" }),
    conda: { package: "litestream", version: "0.5.10" },
  },
  tofu: {
    name: "tofu",
    version: "1.11.5",
    user: { kind: "path", versionArguments: ["version"], minimum: "1.11.0" },
    release: () => ({ absent: "no download with a checksum is pinned" }),
    conda: { package: "opentofu", version: "1.11.5" },
  },
  duckdb: {
    name: "duckdb",
    version: "1.5.1",
    user: { kind: "own", reason: "an installed DuckDB would download its S3 extension during the tests" },
    release: () => ({ absent: "no download with a checksum is pinned" }),
    conda: { package: "duckdb-cli", version: "1.5.1", companions: ["duckdb-extension-httpfs"] },
  },
  // Connects to a database with only its Secret.
  psql: {
    name: "psql",
    version: "18.6",
    user: { kind: "path", versionArguments: ["--version"], minimum: "13.0" },
    release: () => ({ absent: "it is released only as source code" }),
    conda: { package: "postgresql", version: "18.6" },
  },
  // The server from which the tests upgrade.
  "postgres-15": {
    name: "postgres-15",
    version: "15.18",
    user: { kind: "own", reason: "the tests copy its whole installation" },
    release: () => ({ absent: "it is released only as source code" }),
    conda: { package: "postgresql", version: "15.18", program: "postgres" },
  },
  // A server with pgvector. Unlike the one from npm, it also has pg_upgrade. The version is that of pgvector.
  "postgres-pgvector": {
    name: "postgres-pgvector",
    version: "0.8.1",
    user: { kind: "own", reason: "the tests copy its whole installation" },
    release: () => ({ absent: "it is released only as source code" }),
    conda: { package: "pgvector", version: "0.8.1", program: "postgres", companions: ["postgresql==18.6"] },
  },
  // The relay to a driver in a Pod.
  socat: {
    name: "socat",
    version: "1.8.1.3",
    user: { kind: "path", versionArguments: ["-V"], minimum: "1.7.0" },
    release: () => ({ absent: "it is released only as source code" }),
    conda: { package: "socat", version: "1.8.1.3" },
  },
  // The ingresses in front of the stores.
  traefik: {
    name: "traefik",
    version: "3.7.1",
    user: { kind: "path", versionArguments: ["version"], minimum: "3.0.0" },
    release: () => ({ absent: "no download with a checksum is pinned" }),
    conda: { package: "traefik", version: "3.7.1" },
  },
  nginx: {
    name: "nginx",
    version: "1.31.1",
    user: { kind: "own", reason: "an installed nginx may lack TLS, or need root for its default folders" },
    release: () => ({ absent: "it is released only as source code" }),
    conda: { package: "nginx", version: "1.31.1" },
  },
  // Runs the Python example.
  python3: {
    name: "python3",
    version: "3.15.1",
    user: { kind: "path", versionArguments: ["--version"], minimum: "3.15" },
    release: () => ({ absent: "no download with a checksum is pinned" }),
    conda: { package: "python", version: "3.15.1" },
  },
  // Validates the workflow files that users copy.
  actionlint: {
    name: "actionlint",
    version: "1.7.12",
    user: { kind: "path", versionArguments: ["-version"], minimum: "1.7.0" },
    release: actionlintRelease("1.7.12"),
    conda: { package: "actionlint", version: "1.7.12" },
    go: {
      module: "actionlint",
      package: "github.com/rhysd/actionlint/cmd/actionlint",
      ldflags: "-s -w",
    },
  },
  // Its client-side apply reverts a restart as Argo CD's self-heal does.
  kubectl: {
    name: "kubectl",
    version: kubernetesConda.version,
    user: { kind: "path", versionArguments: ["version", "--client"], minimum: "1.31.0" },
    release: () => ({ absent: "no download with a checksum is pinned" }),
    conda: { package: "kubernetes-client", version: kubernetesConda.version },
  },
  // Stakater's controller, which restarts a workload when its Secret changes.
  reloader: {
    name: "reloader",
    version: "1.4.22",
    user: { kind: "own", reason: "it cannot report its version" },
    release: () => ({ absent: "no download with a checksum is pinned" }),
    go: { module: "reloader", package: "github.com/stakater/Reloader", ldflags: "-s -w" },
  },
  // A driver and client on upstream's own messages and grpc-go: it checks our bytes against another implementation.
  "cosi-recorder": {
    name: "cosi-recorder",
    version: "0.2.2",
    user: { kind: "own" },
    release: noRelease,
    go: { module: "recording-driver", package: "./cmd/cosi-recorder", ldflags: "-s -w" },
  },
  "cosi-recorder-v0.1": {
    name: "cosi-recorder-v0.1",
    version: "0.1.0",
    user: { kind: "own" },
    release: noRelease,
    go: { module: "recording-driver", package: "./cmd/cosi-recorder-v0.1", ldflags: "-s -w" },
  },
  // The ObjectBucketClaim controller that Rook and NooBaa embed. The version is the date of its commit.
  "bucket-operator": {
    name: "bucket-operator",
    version: "2022-11-22",
    user: { kind: "own" },
    release: noRelease,
    go: { module: "bucket-operator", package: ".", ldflags: "-s -w" },
  },
  // Calls Pulumi's generators for Python and Go. The version is theirs.
  "sdk-generator": {
    name: "sdk-generator",
    version: PULUMI,
    user: { kind: "own" },
    release: noRelease,
    go: { module: "sdk-generator", package: ".", ldflags: "-s -w" },
  },
} as const satisfies Record<string, Tool>;

/** The name of one of {@link tools}. */
export type ToolName = keyof typeof tools;
