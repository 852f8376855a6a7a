# A Stack for the Pulumi Kubernetes Operator, 2.7 or later. See docs/installation.md.
apiVersion: pulumi.com/v1
kind: Stack
metadata:
  name: photos
spec:
  stack: acme/photos/prod
  serviceAccountName: pulumi
  # The repository holds the program, package-lock.json and the tarball of pulumi-cosi.
  projectRepo: https://git.example.org/acme/photos.git
  branch: refs/heads/main

  # pulumi-cosi needs Node.js 26, which the default image may lack.
  workspaceTemplate:
    spec:
      image: pulumi/pulumi-nodejs-26:3.281.0

  # Deleting the Stack revokes its keys and applies each bucket's deletion policy.
  destroyOnFinalize: true
  # Without this, the operator destroys in a folder without node_modules. That fails, and the keys stay valid.
  runProgram: true

  # Repairs drift and applies due rotations every hour.
  refresh: true
  continueResyncOnCommitMatch: true
  resyncFrequencySeconds: 3600

  envRefs:
    PULUMI_ACCESS_TOKEN: { type: Secret, secret: { name: pulumi, key: accessToken } }
    # For a Driver with `credentialsFromEnv: "STORE"`.
    STORE_ACCESS_KEY_ID: { type: Secret, secret: { name: store, key: accessKeyId } }
    STORE_SECRET_ACCESS_KEY: { type: Secret, secret: { name: store, key: secretAccessKey } }
