#!/bin/sh
# Revokes the keys of a team that has left, and deletes its claims. Every bucket stays in the store with its data.
# First remove the team from the setting `teams`, and run `pulumi up`. After a failure, run this script again.
set -eu

fail() {
  printf '%s\n' "$@" >&2
  exit 1
}

team=${1:-}
timeout=${2:-5m}
case $team in
  "" | -* | *[!a-z0-9-]*) fail "Usage: sh remove-team.sh <namespace> [time to wait for the sidecar, default 5m]" ;;
esac

accesses=bucketaccesses.objectstorage.k8s.io
claims=bucketclaims.objectstorage.k8s.io
buckets=buckets.objectstorage.k8s.io
logs="kubectl logs -n cosi-driver deployment/cosi-driver --all-containers"

kubectl get namespace "$team" > /dev/null
rights=$(kubectl get rolebindings,roles -n "$team" -o name)
objects=$(kubectl get "$accesses,$claims" -n "$team" -o name)

# teams.ts and driver.ts choose these names, and Pulumi adds a suffix.
if echo "$rights" | grep -q "^rolebinding.*/deployer-$team-"; then
  fail "The team $team can still deploy, so nothing was changed." \
    "Remove it from the setting teams, run pulumi up, and run this script again."
fi
sidecar_rights=$(echo "$rights" | grep "/cosi-sidecar-$team-" || true)
if [ -z "$sidecar_rights$objects" ]; then
  echo "The namespace $team has no claims or accesses, and the sidecar has no Role there. Nothing was changed."
  exit 0
fi
if [ -n "$objects" ] && ! echo "$sidecar_rights" | grep -q "^rolebinding"; then
  fail "The sidecar has no Role in the namespace $team, so it cannot revoke keys there. Nothing was changed." \
    "Add the team to the settings teams and existingNamespaces, and run pulumi up." \
    "Then remove it from both, run pulumi up, and run this script again."
fi

version=$(kubectl get --raw /apis/objectstorage.k8s.io)
case $version in
  *v1alpha2*) bucket_field=boundBucketName claim_field=bucketClaimRef ;;
  *) bucket_field=bucketName claim_field=bucketClaim ;;
esac

# 1. Retain the data. With the policy Delete, deleting a claim would delete its bucket.
claimed=$(kubectl get "$claims" -n "$team" -o jsonpath="{.items[*].status.$bucket_field}")
bound=$(kubectl get "$buckets" -o jsonpath="{.items[?(@.spec.$claim_field.namespace=='$team')].metadata.name}")
team_buckets=$(echo "$claimed $bound" | tr ' ' '\n' | sort -u)
for bucket in $team_buckets; do
  found=$(kubectl get "$buckets" "$bucket" --ignore-not-found -o name)
  [ -n "$found" ] || continue
  kubectl patch "$found" --type=merge -p '{"spec":{"deletionPolicy":"Retain"}}' \
    -o jsonpath="Retained bucket {.status.bucketID} of claim {.spec.$claim_field.namespace}/{.spec.$claim_field.name}{'\n'}"
done

# 2. Revoke the keys. The sidecar can revoke a key only while its claim exists.
kubectl delete "$accesses" -n "$team" --all --timeout="$timeout" ||
  fail "Some keys of $team may still be valid, so no claim was deleted." \
    "Find the cause with: $logs" "Then run this script again."

# 3. Delete the claims. The sidecar needs its Role until their Bucket objects are gone too.
unfinished() {
  fail "The accesses of $team are gone, but some of its claims or Bucket objects are not." \
    "Check that COSI's controller is running, and read: $logs" "Then run this script again."
}
# In v1alpha2, accesses that are deleted together can leave this annotation behind, and it blocks the deletion.
kubectl annotate "$claims" -n "$team" --all objectstorage.k8s.io/has-bucketaccess-references- > /dev/null
kubectl delete "$claims" -n "$team" --all --timeout="$timeout" || unfinished
for bucket in $team_buckets; do
  deleted=$(kubectl get "$buckets" "$bucket" --ignore-not-found -o jsonpath='{.metadata.deletionTimestamp}')
  [ -z "$deleted" ] || kubectl wait "$buckets/$bucket" --for=delete --timeout="$timeout" || unfinished
done

# 4. End the sidecar's access to the namespace's Secrets.
for object in $sidecar_rights; do
  kubectl delete "$object" -n "$team"
done

echo "The team $team has no claims or accesses left. If nothing else needs its namespace, run: kubectl delete namespace $team"
