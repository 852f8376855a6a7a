import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";

import { platforms } from "../../../../tools/toolchain/release/platform";
import { tools } from "../../../../tools/toolchain/tools";

/** These are the files that users download. Check the names against the release before changing them. */
const RELEASES = `
pulumi linux-x64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-linux-x64.tar.gz (tar.gz, pulumi/pulumi), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi linux-arm64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-linux-arm64.tar.gz (tar.gz, pulumi/pulumi), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi darwin-x64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-darwin-x64.tar.gz (tar.gz, pulumi/pulumi), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi darwin-arm64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-darwin-arm64.tar.gz (tar.gz, pulumi/pulumi), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi-language-nodejs linux-x64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-linux-x64.tar.gz (tar.gz, pulumi/pulumi-language-nodejs), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi-language-nodejs linux-arm64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-linux-arm64.tar.gz (tar.gz, pulumi/pulumi-language-nodejs), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi-language-nodejs darwin-x64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-darwin-x64.tar.gz (tar.gz, pulumi/pulumi-language-nodejs), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi-language-nodejs darwin-arm64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-darwin-arm64.tar.gz (tar.gz, pulumi/pulumi-language-nodejs), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi-language-yaml linux-x64: https://github.com/pulumi/pulumi-yaml/releases/download/v1.25.0/pulumi-language-yaml-v1.25.0-linux-amd64.tar.gz (tar.gz, pulumi-language-yaml), sha256 in https://github.com/pulumi/pulumi-yaml/releases/download/v1.25.0/pulumi-yaml-1.25.0-checksums.txt
pulumi-language-yaml linux-arm64: https://github.com/pulumi/pulumi-yaml/releases/download/v1.25.0/pulumi-language-yaml-v1.25.0-linux-arm64.tar.gz (tar.gz, pulumi-language-yaml), sha256 in https://github.com/pulumi/pulumi-yaml/releases/download/v1.25.0/pulumi-yaml-1.25.0-checksums.txt
pulumi-language-yaml darwin-x64: https://github.com/pulumi/pulumi-yaml/releases/download/v1.25.0/pulumi-language-yaml-v1.25.0-darwin-amd64.tar.gz (tar.gz, pulumi-language-yaml), sha256 in https://github.com/pulumi/pulumi-yaml/releases/download/v1.25.0/pulumi-yaml-1.25.0-checksums.txt
pulumi-language-yaml darwin-arm64: https://github.com/pulumi/pulumi-yaml/releases/download/v1.25.0/pulumi-language-yaml-v1.25.0-darwin-arm64.tar.gz (tar.gz, pulumi-language-yaml), sha256 in https://github.com/pulumi/pulumi-yaml/releases/download/v1.25.0/pulumi-yaml-1.25.0-checksums.txt
pulumi-language-python linux-x64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-linux-x64.tar.gz (tar.gz, pulumi/pulumi-language-python), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi-language-python linux-arm64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-linux-arm64.tar.gz (tar.gz, pulumi/pulumi-language-python), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi-language-python darwin-x64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-darwin-x64.tar.gz (tar.gz, pulumi/pulumi-language-python), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi-language-python darwin-arm64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-darwin-arm64.tar.gz (tar.gz, pulumi/pulumi-language-python), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi-language-go linux-x64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-linux-x64.tar.gz (tar.gz, pulumi/pulumi-language-go), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi-language-go linux-arm64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-linux-arm64.tar.gz (tar.gz, pulumi/pulumi-language-go), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi-language-go darwin-x64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-darwin-x64.tar.gz (tar.gz, pulumi/pulumi-language-go), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi-language-go darwin-arm64: https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-v3.281.0-darwin-arm64.tar.gz (tar.gz, pulumi/pulumi-language-go), sha256 in https://github.com/pulumi/pulumi/releases/download/v3.281.0/pulumi-3.281.0-checksums.txt
pulumi-resource-kubernetes linux-x64: https://github.com/pulumi/pulumi-kubernetes/releases/download/v4.25.0/pulumi-resource-kubernetes-v4.25.0-linux-amd64.tar.gz (tar.gz, pulumi-resource-kubernetes), sha256 in https://github.com/pulumi/pulumi-kubernetes/releases/download/v4.25.0/pulumi-kubernetes_4.25.0_checksums.txt
pulumi-resource-kubernetes linux-arm64: https://github.com/pulumi/pulumi-kubernetes/releases/download/v4.25.0/pulumi-resource-kubernetes-v4.25.0-linux-arm64.tar.gz (tar.gz, pulumi-resource-kubernetes), sha256 in https://github.com/pulumi/pulumi-kubernetes/releases/download/v4.25.0/pulumi-kubernetes_4.25.0_checksums.txt
pulumi-resource-kubernetes darwin-x64: https://github.com/pulumi/pulumi-kubernetes/releases/download/v4.25.0/pulumi-resource-kubernetes-v4.25.0-darwin-amd64.tar.gz (tar.gz, pulumi-resource-kubernetes), sha256 in https://github.com/pulumi/pulumi-kubernetes/releases/download/v4.25.0/pulumi-kubernetes_4.25.0_checksums.txt
pulumi-resource-kubernetes darwin-arm64: https://github.com/pulumi/pulumi-kubernetes/releases/download/v4.25.0/pulumi-resource-kubernetes-v4.25.0-darwin-arm64.tar.gz (tar.gz, pulumi-resource-kubernetes), sha256 in https://github.com/pulumi/pulumi-kubernetes/releases/download/v4.25.0/pulumi-kubernetes_4.25.0_checksums.txt
etcd linux-x64: https://github.com/etcd-io/etcd/releases/download/v3.7.3/etcd-v3.7.3-linux-amd64.tar.gz (tar.gz, etcd-v3.7.3-linux-amd64/etcd), sha256 in https://github.com/etcd-io/etcd/releases/download/v3.7.3/SHA256SUMS
etcd linux-arm64: https://github.com/etcd-io/etcd/releases/download/v3.7.3/etcd-v3.7.3-linux-arm64.tar.gz (tar.gz, etcd-v3.7.3-linux-arm64/etcd), sha256 in https://github.com/etcd-io/etcd/releases/download/v3.7.3/SHA256SUMS
etcd darwin-x64: https://github.com/etcd-io/etcd/releases/download/v3.7.3/etcd-v3.7.3-darwin-amd64.zip (zip, etcd-v3.7.3-darwin-amd64/etcd), sha256 in https://github.com/etcd-io/etcd/releases/download/v3.7.3/SHA256SUMS
etcd darwin-arm64: https://github.com/etcd-io/etcd/releases/download/v3.7.3/etcd-v3.7.3-darwin-arm64.zip (zip, etcd-v3.7.3-darwin-arm64/etcd), sha256 in https://github.com/etcd-io/etcd/releases/download/v3.7.3/SHA256SUMS
kube-apiserver linux-x64: https://dl.k8s.io/v1.37.2/bin/linux/amd64/kube-apiserver (program, kube-apiserver), sha256 in https://dl.k8s.io/v1.37.2/bin/linux/amd64/kube-apiserver.sha256
kube-apiserver linux-arm64: https://dl.k8s.io/v1.37.2/bin/linux/arm64/kube-apiserver (program, kube-apiserver), sha256 in https://dl.k8s.io/v1.37.2/bin/linux/arm64/kube-apiserver.sha256
kube-apiserver darwin-x64: Kubernetes publishes its servers for Linux only
kube-apiserver darwin-arm64: Kubernetes publishes its servers for Linux only
kube-controller-manager linux-x64: https://dl.k8s.io/v1.37.2/bin/linux/amd64/kube-controller-manager (program, kube-controller-manager), sha256 in https://dl.k8s.io/v1.37.2/bin/linux/amd64/kube-controller-manager.sha256
kube-controller-manager linux-arm64: https://dl.k8s.io/v1.37.2/bin/linux/arm64/kube-controller-manager (program, kube-controller-manager), sha256 in https://dl.k8s.io/v1.37.2/bin/linux/arm64/kube-controller-manager.sha256
kube-controller-manager darwin-x64: Kubernetes publishes its servers for Linux only
kube-controller-manager darwin-arm64: Kubernetes publishes its servers for Linux only
kube-scheduler linux-x64: https://dl.k8s.io/v1.37.2/bin/linux/amd64/kube-scheduler (program, kube-scheduler), sha256 in https://dl.k8s.io/v1.37.2/bin/linux/amd64/kube-scheduler.sha256
kube-scheduler linux-arm64: https://dl.k8s.io/v1.37.2/bin/linux/arm64/kube-scheduler (program, kube-scheduler), sha256 in https://dl.k8s.io/v1.37.2/bin/linux/arm64/kube-scheduler.sha256
kube-scheduler darwin-x64: Kubernetes publishes its servers for Linux only
kube-scheduler darwin-arm64: Kubernetes publishes its servers for Linux only
kubelet linux-x64: https://dl.k8s.io/v1.34.3/bin/linux/amd64/kubelet (program, kubelet), sha256 in https://dl.k8s.io/v1.34.3/bin/linux/amd64/kubelet.sha256
kubelet linux-arm64: https://dl.k8s.io/v1.34.3/bin/linux/arm64/kubelet (program, kubelet), sha256 in https://dl.k8s.io/v1.34.3/bin/linux/arm64/kubelet.sha256
kubelet darwin-x64: Kubernetes publishes its servers for Linux only
kubelet darwin-arm64: Kubernetes publishes its servers for Linux only
weed linux-x64: https://github.com/seaweedfs/seaweedfs/releases/download/4.53/linux_amd64.tar.gz (tar.gz, weed), md5 in https://github.com/seaweedfs/seaweedfs/releases/download/4.53/linux_amd64.tar.gz.md5
weed linux-arm64: https://github.com/seaweedfs/seaweedfs/releases/download/4.53/linux_arm64.tar.gz (tar.gz, weed), md5 in https://github.com/seaweedfs/seaweedfs/releases/download/4.53/linux_arm64.tar.gz.md5
weed darwin-x64: https://github.com/seaweedfs/seaweedfs/releases/download/4.53/darwin_amd64.tar.gz (tar.gz, weed), md5 in https://github.com/seaweedfs/seaweedfs/releases/download/4.53/darwin_amd64.tar.gz.md5
weed darwin-arm64: https://github.com/seaweedfs/seaweedfs/releases/download/4.53/darwin_arm64.tar.gz (tar.gz, weed), md5 in https://github.com/seaweedfs/seaweedfs/releases/download/4.53/darwin_arm64.tar.gz.md5
weed-4.18 linux-x64: https://github.com/seaweedfs/seaweedfs/releases/download/4.18/linux_amd64.tar.gz (tar.gz, weed), md5 in https://github.com/seaweedfs/seaweedfs/releases/download/4.18/linux_amd64.tar.gz.md5
weed-4.18 linux-arm64: https://github.com/seaweedfs/seaweedfs/releases/download/4.18/linux_arm64.tar.gz (tar.gz, weed), md5 in https://github.com/seaweedfs/seaweedfs/releases/download/4.18/linux_arm64.tar.gz.md5
weed-4.18 darwin-x64: https://github.com/seaweedfs/seaweedfs/releases/download/4.18/darwin_amd64.tar.gz (tar.gz, weed), md5 in https://github.com/seaweedfs/seaweedfs/releases/download/4.18/darwin_amd64.tar.gz.md5
weed-4.18 darwin-arm64: https://github.com/seaweedfs/seaweedfs/releases/download/4.18/darwin_arm64.tar.gz (tar.gz, weed), md5 in https://github.com/seaweedfs/seaweedfs/releases/download/4.18/darwin_arm64.tar.gz.md5
minio linux-x64: no download with a checksum is pinned
minio linux-arm64: no download with a checksum is pinned
minio darwin-x64: no download with a checksum is pinned
minio darwin-arm64: no download with a checksum is pinned
garage linux-x64: no download with a checksum is pinned
garage linux-arm64: no download with a checksum is pinned
garage darwin-x64: no download with a checksum is pinned
garage darwin-arm64: no download with a checksum is pinned
versitygw linux-x64: no download with a checksum is pinned
versitygw linux-arm64: no download with a checksum is pinned
versitygw darwin-x64: no download with a checksum is pinned
versitygw darwin-arm64: no download with a checksum is pinned
rclone linux-x64: no download with a checksum is pinned
rclone linux-arm64: no download with a checksum is pinned
rclone darwin-x64: no download with a checksum is pinned
rclone darwin-arm64: no download with a checksum is pinned
restic linux-x64: no download with a checksum is pinned
restic linux-arm64: no download with a checksum is pinned
restic darwin-x64: no download with a checksum is pinned
restic darwin-arm64: no download with a checksum is pinned
s5cmd linux-x64: no download with a checksum is pinned
s5cmd linux-arm64: no download with a checksum is pinned
s5cmd darwin-x64: no download with a checksum is pinned
s5cmd darwin-arm64: no download with a checksum is pinned
litestream linux-x64: no download with a checksum is pinned
litestream linux-arm64: no download with a checksum is pinned
litestream darwin-x64: no download with a checksum is pinned
litestream darwin-arm64: no download with a checksum is pinned
tofu linux-x64: no download with a checksum is pinned
tofu linux-arm64: no download with a checksum is pinned
tofu darwin-x64: no download with a checksum is pinned
tofu darwin-arm64: no download with a checksum is pinned
duckdb linux-x64: no download with a checksum is pinned
duckdb linux-arm64: no download with a checksum is pinned
duckdb darwin-x64: no download with a checksum is pinned
duckdb darwin-arm64: no download with a checksum is pinned
psql linux-x64: it is released only as source code
psql linux-arm64: it is released only as source code
psql darwin-x64: it is released only as source code
psql darwin-arm64: it is released only as source code
postgres-15 linux-x64: it is released only as source code
postgres-15 linux-arm64: it is released only as source code
postgres-15 darwin-x64: it is released only as source code
postgres-15 darwin-arm64: it is released only as source code
postgres-pgvector linux-x64: it is released only as source code
postgres-pgvector linux-arm64: it is released only as source code
postgres-pgvector darwin-x64: it is released only as source code
postgres-pgvector darwin-arm64: it is released only as source code
socat linux-x64: it is released only as source code
socat linux-arm64: it is released only as source code
socat darwin-x64: it is released only as source code
socat darwin-arm64: it is released only as source code
traefik linux-x64: no download with a checksum is pinned
traefik linux-arm64: no download with a checksum is pinned
traefik darwin-x64: no download with a checksum is pinned
traefik darwin-arm64: no download with a checksum is pinned
nginx linux-x64: it is released only as source code
nginx linux-arm64: it is released only as source code
nginx darwin-x64: it is released only as source code
nginx darwin-arm64: it is released only as source code
python3 linux-x64: no download with a checksum is pinned
python3 linux-arm64: no download with a checksum is pinned
python3 darwin-x64: no download with a checksum is pinned
python3 darwin-arm64: no download with a checksum is pinned
actionlint linux-x64: https://github.com/rhysd/actionlint/releases/download/v1.7.12/actionlint_1.7.12_linux_amd64.tar.gz (tar.gz, actionlint), sha256 in https://github.com/rhysd/actionlint/releases/download/v1.7.12/actionlint_1.7.12_checksums.txt
actionlint linux-arm64: https://github.com/rhysd/actionlint/releases/download/v1.7.12/actionlint_1.7.12_linux_arm64.tar.gz (tar.gz, actionlint), sha256 in https://github.com/rhysd/actionlint/releases/download/v1.7.12/actionlint_1.7.12_checksums.txt
actionlint darwin-x64: https://github.com/rhysd/actionlint/releases/download/v1.7.12/actionlint_1.7.12_darwin_amd64.tar.gz (tar.gz, actionlint), sha256 in https://github.com/rhysd/actionlint/releases/download/v1.7.12/actionlint_1.7.12_checksums.txt
actionlint darwin-arm64: https://github.com/rhysd/actionlint/releases/download/v1.7.12/actionlint_1.7.12_darwin_arm64.tar.gz (tar.gz, actionlint), sha256 in https://github.com/rhysd/actionlint/releases/download/v1.7.12/actionlint_1.7.12_checksums.txt
kubectl linux-x64: no download with a checksum is pinned
kubectl linux-arm64: no download with a checksum is pinned
kubectl darwin-x64: no download with a checksum is pinned
kubectl darwin-arm64: no download with a checksum is pinned
reloader linux-x64: no download with a checksum is pinned
reloader linux-arm64: no download with a checksum is pinned
reloader darwin-x64: no download with a checksum is pinned
reloader darwin-arm64: no download with a checksum is pinned
cosi-recorder linux-x64: it is a program of this repository
cosi-recorder linux-arm64: it is a program of this repository
cosi-recorder darwin-x64: it is a program of this repository
cosi-recorder darwin-arm64: it is a program of this repository
cosi-recorder-v0.1 linux-x64: it is a program of this repository
cosi-recorder-v0.1 linux-arm64: it is a program of this repository
cosi-recorder-v0.1 darwin-x64: it is a program of this repository
cosi-recorder-v0.1 darwin-arm64: it is a program of this repository
bucket-operator linux-x64: it is a program of this repository
bucket-operator linux-arm64: it is a program of this repository
bucket-operator darwin-x64: it is a program of this repository
bucket-operator darwin-arm64: it is a program of this repository
sdk-generator linux-x64: it is a program of this repository
sdk-generator linux-arm64: it is a program of this repository
sdk-generator darwin-x64: it is a program of this repository
sdk-generator darwin-arm64: it is a program of this repository
`;

describe("tool releases", () => {
  it("have a URL, a program and a checksum file for each platform, or a reason for their absence", () => {
    const lines = Object.entries(tools).flatMap(([name, tool]) =>
      platforms.map((platform) => {
        const release = tool.release(platform);
        if ("absent" in release) return `${name} ${platform}: ${release.absent}`;
        const { url, format, programs, checksums } = release;
        const program = new Map(Object.entries(programs)).get(name) ?? "MISSING";
        return `${name} ${platform}: ${url} (${format}, ${program}), ${checksums.algorithm} in ${checksums.url}`;
      }),
    );
    assert.deepEqual(lines, RELEASES.trim().split("\n"));
  });

  it("match the version built from source, except the language hosts that ship with the CLI", () => {
    for (const tool of Object.values(tools)) {
      const release = tool.release("linux-x64");
      if ("absent" in release) continue;
      const version = /^pulumi-language-(?!yaml)/.test(tool.name) ? tools.pulumi.version : tool.version;
      assert.equal(release.version, version, tool.name);
    }
  });

  it("use one archive for the CLI and its language hosts, except that of YAML", () => {
    for (const platform of platforms) {
      for (const host of ["nodejs", "python", "go"] as const) {
        assert.deepEqual(tools[`pulumi-language-${host}`].release(platform), tools.pulumi.release(platform));
      }
    }
  });

  it("are listed in docs/development/tools.md with the checksum that is verified", async () => {
    const table = await readFile("docs/development/tools.md", "utf8");
    for (const tool of Object.values(tools)) {
      const release = tool.release("linux-x64");
      const row = table.split("\n").find((line) => line.startsWith("|") && line.includes(`\`${tool.name}\``));
      const says = "absent" in release ? "none" : release.checksums.algorithm === "md5" ? "MD5" : "SHA-256";
      assert.ok(row?.includes(` ${says}`), `${tool.name}: ${row ?? "no row"}`);
    }
  });
});
