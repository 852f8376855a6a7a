// AppBuckets on a real MinIO and API server, with fake workloads, for the tests of what a rotation waits for.
import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { RunContext } from "../../../provider/run/context";
import { FakeDeployment, type FakeDeploymentOptions } from "../kubernetes/fake-deployment";
import { nextSecond, startFakePod } from "../kubernetes/fake-pods";
import { useSimulatedStack } from "../simulated-stack";

type Variables = Readonly<Record<string, string>>;

export function useRotatingApps() {
  const stack = useSimulatedStack("minio");
  const { driver, store, cluster } = stack;
  const namespace = "staging";
  const cleanups: (() => unknown)[] = [];
  let client: KubernetesClient;

  before(async () => {
    client = await new RunContext().clusters.connect({ kubeconfig: cluster().issuer.plane.kubeconfig });
    const metadata = { name: "default" };
    await cluster().issuer.send("POST", `/api/v1/namespaces/${namespace}/serviceaccounts`, { metadata });
  });
  afterEach(async () => {
    for (const cleanup of cleanups.splice(0)) await cleanup();
  });

  const app = (args: object = {}, name = "photos") => ({
    type: "AppBucket",
    name,
    args: { driver, namespace, bucketName: name, ...args },
  });
  const secret = async (name = "photos") => (await stack.secrets()).get(`${namespace}/${name}`) ?? {};
  return {
    stack,
    namespace,
    client: () => client,
    app,
    secret,

    /** @returns The data of each Secret. */
    deploy: async (args: object = {}, names = ["photos"]): Promise<Variables[]> => {
      const program = names.map((name) => app(args, name));
      await stack.up(program, { skipPreview: true });
      for (const name of names) await store().seed(name);
      return Promise.all(names.map((name) => secret(name)));
    },

    /** Tries each key at the store. */
    work: (...keys: (Variables | undefined)[]) =>
      Promise.all(
        keys.map(async ({ AWS_ACCESS_KEY_ID = "", AWS_SECRET_ACCESS_KEY = "", BUCKET_NAME = "" } = {}) => {
          const key = { accessKeyId: AWS_ACCESS_KEY_ID, secretAccessKey: AWS_SECRET_ACCESS_KEY };
          return (await store().rights(key, BUCKET_NAME)).includes("read");
        }),
      ),

    /** Starts a Deployment that changes only when the test calls its `step`. */
    startDeployment: async (options: Partial<FakeDeploymentOptions> = {}): Promise<FakeDeployment> => {
      const defaults = { namespace, name: "web", secret: "photos", isStepped: true };
      const deployment = await FakeDeployment.start(client, { ...defaults, ...options });
      cleanups.push(() => deployment.remove());
      await nextSecond();
      return deployment;
    },

    /** Starts a Pod that nothing restarts. */
    startPod: async (name: string, secrets = ["photos"]) => {
      const envFrom = secrets.map((one) => ({ secretRef: { name: one } }));
      const pod = await startFakePod(cluster(), namespace, name, envFrom);
      cleanups.push(pod.exit);
      return pod;
    },
  };
}

export function errorIn(output: string): string {
  return output.slice(output.indexOf("error: "));
}
