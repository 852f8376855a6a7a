import { withStoreInputs } from "../local/example-store";
import type { Store } from "../local/store-access";

export interface ProgramInputs {
  readonly store: Store;
  readonly namespace: string;
  /** Adds a Deployment, which needs Pulumi's Kubernetes plugin. */
  readonly deployment: boolean;
  /** The name of the AppBucket. */
  readonly name: string;
  readonly trigger: string;
  /** The bucket to adopt. */
  readonly existingBucket: string;
}

const DEPLOYMENT = `
new k8s.apps.v1.Deployment("web", {
  metadata: { namespace },
  spec: {
    selector: { matchLabels: { app: "web" } },
    template: {
      metadata: { labels: { app: "web" }, annotations: photos.podAnnotations },
      spec: { containers: [{ name: "web", image: "nginx", envFrom: photos.envFrom }] },
    },
  },
});`;

/** The source of the program that the demo prints and deploys. */
export function appProgram(inputs: ProgramInputs): string {
  const { store, namespace, deployment, name, trigger, existingBucket } = inputs;
  const bucket = `import * as cosi from "pulumi-cosi";

const namespace = "${namespace}";
const driver = new cosi.Driver("store", {
  s3: { endpoint: "${store.endpoint}", credentialsFromEnv: "STORE" },
});
const photos = new cosi.AppBucket("${name}", {
  namespace, driver, deletionPolicy: "Delete", settings: { emptyOnDelete: true },
  rotation: { trigger: "${trigger}" },
});
new cosi.AppBucket("archive", { namespace, driver, existingBucketId: "${existingBucket}" });`;
  return withStoreInputs(
    deployment ? `import * as k8s from "@pulumi/kubernetes";\n${bucket}${DEPLOYMENT}` : bucket,
    store,
  );
}
