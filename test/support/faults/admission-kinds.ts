import type { KubernetesKind } from "../../../provider/kubernetes/object";
import { provideTool } from "../../../tools/toolchain/toolchain";
import { isOlder } from "../../../tools/toolchain/user-source";

const kind = (name: string, plural: string, version = "v1"): KubernetesKind => ({
  apiVersion: `admissionregistration.k8s.io/${version}`,
  kind: name,
  plural,
});

/** The kinds of validating admission policies. */
export const validatingPolicyKind = kind("ValidatingAdmissionPolicy", "validatingadmissionpolicies");
export const validatingBindingKind = kind(
  "ValidatingAdmissionPolicyBinding",
  "validatingadmissionpolicybindings",
);
export const validatingWebhookKind = kind(
  "ValidatingWebhookConfiguration",
  "validatingwebhookconfigurations",
);

/** The kinds of mutating policies, which are beta before Kubernetes 1.36. */
export async function mutatingKinds() {
  const version = isOlder((await provideTool("kube-apiserver")).version, "1.36") ? "v1beta1" : "v1";
  return {
    mutatingPolicyKind: kind("MutatingAdmissionPolicy", "mutatingadmissionpolicies", version),
    mutatingBindingKind: kind("MutatingAdmissionPolicyBinding", "mutatingadmissionpolicybindings", version),
  };
}
