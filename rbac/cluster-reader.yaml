# Lets pulumi-cosi run its safety checks in controller mode. Bind it with a ClusterRoleBinding; a RoleBinding has no
# effect on these cluster-scoped kinds. See docs/permissions.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: pulumi-cosi-reader
rules:
  - apiGroups: [objectstorage.k8s.io]
    resources: [buckets, bucketclasses, bucketaccessclasses]
    verbs: [get, list, watch]
  - apiGroups: [objectbucket.io]
    resources: [objectbuckets]
    verbs: [get, list, watch]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list, watch]
