# Lets a Driver use service, credentialsFromSecret and caFromSecret. Apply and bind it in the store's namespace. It grants
# administrator rights at the store, and access to every port of that namespace's Pods. See docs/permissions.md.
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
  # Only for credentialsFromSecret and caFromSecret. Add resourceNames to limit it to their Secrets.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get]
  # These two are only for a Service without a selector, whose endpoints lead to a Pod or to another Service.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
