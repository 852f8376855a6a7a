/** The API server reaches the kubelet by this name, on the host's loopback. */
export const NODE_NAME = "localhost";

/** The node's address. Pods find the forwarded ports of the host here. */
export const NODE_ADDRESS = "10.200.0.1";

/** The Service `kubernetes`. The node has the address itself, so it needs no kube-proxy. */
export const API_SERVICE = { host: "10.0.0.1", port: 443 };

export const PAUSE_IMAGE = "localhost/pause:1";

/** Where the node mounts its run folder. */
export const HOME = "/run/node";

/** Everything that the node writes, except logs and sockets, is in memory and ends with its mount namespace. */
export const INIT_SCRIPT = `
for folder in kernel vm fs; do mount --bind -o ro /proc/sys/$folder /proc/sys/$folder; done
mount -t sysfs -o ro sysfs /sys
mount -t cgroup2 -o ro cgroup2 /sys/fs/cgroup
for folder in /run /var/log /var/lib; do mount -t tmpfs -o mode=755 tmpfs $folder; done
mkdir ${HOME}
mount --no-canonicalize --bind . ${HOME}
mount --make-rshared /
cd ${HOME}
PATH=${HOME}/bin:$PATH
busybox ip link set lo up
for address in ${NODE_ADDRESS} ${API_SERVICE.host}; do busybox ip address add $address/32 dev lo; done
(containerd --config containerd.toml || kill 1) &
(
  until [ -S containerd.sock ]; do sleep 0.1; done
  kubelet --config kubelet.json --kubeconfig kubeconfig --hostname-override ${NODE_NAME} --node-ip ${NODE_ADDRESS} || kill 1
) &
trap exit TERM
node agent.js &
wait $!
`;

/** The configuration files of the node, by their path in its run folder. */
export function configurationFiles(kubeletPort: number): Record<string, string> {
  return {
    "containerd.toml": CONTAINERD,
    "cni/pods.conflist": JSON.stringify(NETWORK),
    "kubelet.json": JSON.stringify({ ...KUBELET, port: kubeletPort }),
  };
}

const CONTAINERD = `
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[grpc]
address = "${HOME}/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${PAUSE_IMAGE}"
disable_cgroup = true
disable_apparmor = true
disable_hugetlb_controller = true
restrict_oom_score_adj = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "${HOME}/bin"
conf_dir = "${HOME}/cni"
`;

const NETWORK = {
  cniVersion: "1.0.0",
  name: "pods",
  plugins: [
    {
      type: "bridge",
      bridge: "pods",
      isDefaultGateway: true,
      ipam: { type: "host-local", subnet: "10.88.0.0/24" },
    },
  ],
};

const KUBELET = {
  apiVersion: "kubelet.config.k8s.io/v1beta1",
  kind: "KubeletConfiguration",
  containerRuntimeEndpoint: `unix://${HOME}/containerd.sock`,
  volumePluginDir: "/var/lib/kubelet/volume-plugins",
  address: "127.0.0.1",
  authentication: {
    anonymous: { enabled: false },
    webhook: { enabled: false },
    x509: { clientCAFile: `${HOME}/client-ca.crt` },
  },
  authorization: { mode: "AlwaysAllow" },
  resolvConf: "",
  clusterDNS: [NODE_ADDRESS],
  clusterDomain: "cluster.local",
  // The node may not write sysctls, cgroups or OOM scores, and has no iptables.
  featureGates: { KubeletInUserNamespace: true },
  cgroupDriver: "cgroupfs",
  cgroupsPerQOS: false,
  enforceNodeAllocatable: [],
  oomScoreAdj: 0,
  makeIPTablesUtilChains: false,
  // The state of the host's memory and disks must not evict Pods or images.
  failSwapOn: false,
  evictionHard: { "memory.available": "0%", "nodefs.available": "0%", "imagefs.available": "0%" },
  imageGCHighThresholdPercent: 100,
  localStorageCapacityIsolation: false,
};
