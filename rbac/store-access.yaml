# Lets a Driver use s3.service and s3.credentialsFromSecret. Apply and bind it in the store's namespace. It grants
# administrator rights at the store, and access to every port of that namespace's Pods. See docs/in-cluster.md.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: pulumi-cosi-store-access
rules:
  - apiGroups: [""]
    resources: [services]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
  # Only for credentialsFromSecret. Add resourceNames to limit it to the administrator's Secret.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get]
