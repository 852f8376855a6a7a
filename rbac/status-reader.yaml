# Lets pulumi-cosi status check the Secrets of a namespace and find their workloads. Apply and bind it in each namespace
# that has one. It can read the keys in those Secrets. See docs/permissions.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: pulumi-cosi-status
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  # Optional. Without these two rules, a workload is shown only while it has a Pod.
  - apiGroups: [apps]
    resources: [deployments, replicasets, statefulsets, daemonsets]
    verbs: [get, list]
  - apiGroups: [batch]
    resources: [cronjobs]
    verbs: [list]
  # Optional. An ObjectBucketClaim has its bucket's name and address in a ConfigMap.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
  # Only in controller mode.
  - apiGroups: [objectstorage.k8s.io, objectbucket.io]
    resources: [bucketclaims, bucketaccesses, objectbucketclaims]
    verbs: [get]
