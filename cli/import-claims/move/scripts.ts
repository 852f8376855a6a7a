// The two scripts of a move. They run kubectl, because the command itself contacts no cluster.
import { shellWord } from "../../../gen/libraries";
import { stringAt } from "../../../provider/kubernetes/fields";
import type { KubernetesObject } from "../../../provider/kubernetes/object";
import {
  apiVersion,
  bucketAccessClassKind,
  bucketAccessKind,
  bucketClaimKind,
  bucketClassKind,
  bucketKind,
  controllerDeployment,
  finalizers,
  group,
} from "../../../provider/models/objectstorage-v1alpha1/kinds";
import type { MovedAccount } from "./objects";

export const objectsFile = "v1alpha2.yaml";
export const listedFile = "listed.txt";

const plurals = [bucketAccessKind, bucketClaimKind, bucketKind, bucketAccessClassKind, bucketClassKind].map(
  ({ plural }) => plural,
);

/** The command that produces a complete input. */
export const moveListing = `kubectl get ${plurals.join()} -A -o json`;

/** The fields that must not have changed when the old objects are deleted. */
const comparedFields = ["metadata.uid", "spec.deletionPolicy", "status.bucketID", "status.accountID"];

/** One line for each object of the input, as the removal script prints it for a live object. */
export function listedText(objects: readonly KubernetesObject[]): string {
  const lineOf = (object: KubernetesObject) =>
    comparedFields.map((path) => stringAt(object, ...path.split(".")) ?? "").join(" ");
  return objects.map((object) => `${lineOf(object)}\n`).join("");
}

const start = `set -eu
cd "$(dirname "$0")"`;

export const removalScript = String.raw`#!/bin/sh
# Deletes COSI's v1alpha1 CRDs with all their objects. The buckets, the keys and the Secrets stay.
${start}
fail() {
  printf '%s\n' "$@" >&2
  exit 1
}
kinds=${plurals.map((plural) => `${plural}.v1alpha1.${group}`).join()}

running=$(kubectl get deployments -A --field-selector metadata.name=${controllerDeployment} -o jsonpath='{.items[*].status.replicas}')
[ -z "$running" ] || fail "COSI's controller is still running. Nothing was changed." \
  "Stop it and the sidecar, and run this script again."

live=$(kubectl get "$kinds" -A -o jsonpath='{range .items[*]}${comparedFields.map((path) => `{.${path}}`).join(" ")}{"\n"}{end}')
[ -s ${listedFile} ] || fail "${listedFile} is missing. Nothing was changed. Run import-claims again."
if [ -n "$live" ] && printf '%s\n' "$live" | grep -qvxFf ${listedFile}; then
  fail "This cluster has COSI objects that the input of import-claims lacks, or that have changed since. Nothing was changed." \
    "Check kubectl's context. Then list all objects again, and run import-claims with another --out."
fi

# Kubernetes would delete a Secret along with its owner, and no controller would ever remove the old finalizer.
patches=$(kubectl get secrets -A -o go-template='{{range .items}}{{$secret := .metadata}}
  {{- range .metadata.finalizers}}{{if eq . "${finalizers.secret}"}}
    {{- $secret.namespace}} {{$secret.name}} {"metadata":{"$deleteFromPrimitiveList/finalizers":["{{.}}"]}}{{"\n"}}
  {{- end}}{{end}}
  {{- range .metadata.ownerReferences}}{{if eq .apiVersion "${apiVersion}"}}
    {{- $secret.namespace}} {{$secret.name}} {"metadata":{"ownerReferences":[{"$patch":"delete","uid":{{printf "%q" .uid}}}]}}{{"\n"}}
  {{- end}}{{end}}{{end}}')
printf '%s\n' "$patches" | while read -r namespace name patch; do
  [ -z "$name" ] || kubectl patch secret "$name" -n "$namespace" -p "$patch"
done

[ -z "$live" ] || kubectl get "$kinds" -A -o json | kubectl patch -f - --type=merge -p '{"metadata":{"finalizers":null}}'
kubectl delete customresourcedefinitions ${plurals.map((plural) => `${plural}.${group}`).join(" ")}
`;

export function creationScript(accounts: readonly MovedAccount[]): string {
  const patches = accounts.map(({ namespace, name, accountID }) =>
    ["account", ...[namespace, name, JSON.stringify({ status: { accountID } })].map(shellWord)].join(" "),
  );
  return `#!/bin/sh
# Creates the v1alpha2 objects, and gives each BucketAccess the account that its deletion revokes.
${start}
account() {
  kubectl patch "bucketaccesses.v1alpha2.${group}/$2" --namespace="$1" --subresource=status --type=merge -p "$3"
}

kubectl wait --for=condition=Established ${plurals.map((plural) => `crd/${plural}.${group}`).join(" ")}
kubectl apply -f ${objectsFile}
${patches.map((line) => `${line}\n`).join("")}`;
}
