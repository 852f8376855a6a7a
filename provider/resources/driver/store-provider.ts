import * as pulumi from "@pulumi/pulumi";
import {
  isDefaultProviderDisabled,
  kubernetesProviderOf,
  providerCluster,
} from "../../pulumi/provider-cluster";
import { withCode } from "../../util/errors";
import { isRecord, withoutNulls } from "../../util/values";
import { mapInput } from "./secret-settings";

/** Gives `service`, or else the Secrets, the cluster of the Driver's Kubernetes provider. */
export function withProviderCluster(
  name: string,
  inputName: "s3" | "postgres",
  settings: unknown,
  opts: pulumi.ResourceOptions | undefined,
): unknown {
  const subject = `Driver ${name}`;
  const complete = (key: string, input: unknown): unknown => {
    if (!isRecord(input)) return input;
    const { kubeconfig, context } = withoutNulls(input);
    if (kubeconfig !== undefined) return input;
    const provider = kubernetesProviderOf(opts);
    if (provider === undefined && (context !== undefined || !isDefaultProviderDisabled())) return input;
    const cluster = provider && providerCluster(provider, subject);
    if (cluster !== undefined)
      return { ...input, kubeconfig: cluster.kubeconfig, context: context ?? cluster.context };
    const problem =
      provider === undefined
        ? "the stack disables the default kubernetes provider. Pass a k8s.Provider in the provider option, or set"
        : "the settings of its kubernetes provider cannot be read. Set";
    throw new pulumi.RunError(
      withCode("InvalidArgument", `${subject}: ${problem} ${inputName}.${key}.kubeconfig.`),
    );
  };
  return mapInput(settings, (store) => {
    if (!isRecord(store)) return store;
    const { service, ...others } = withoutNulls(store);
    // An output can resolve to no Service.
    const secret = (key: string) =>
      others[key] !== undefined && {
        [key]: mapInput(service, (known) =>
          isRecord(known) ? others[key] : mapInput(others[key], (input) => complete(key, input)),
        ),
      };
    return {
      ...store,
      ...(service === undefined ? {} : { service: mapInput(service, (input) => complete("service", input)) }),
      ...secret("credentialsFromSecret"),
      ...secret("caFromSecret"),
    };
  });
}

/** The engine would send the Driver itself to a Kubernetes provider in its options. */
export function withoutKubernetesProvider(
  opts: pulumi.CustomResourceOptions = {},
): pulumi.CustomResourceOptions {
  const { provider, ...others } = opts;
  return provider === kubernetesProviderOf(opts) ? others : opts;
}
