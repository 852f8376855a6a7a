/** Stable error codes. Never rename one. tools/error-codes.ts generates their page from the comments. */
export type ErrorCode =
  | keyof InputCodes
  | keyof DriverCodes
  | keyof BucketCodes
  | keyof AccessCodes
  | keyof KubernetesCodes
  | keyof ClaimCodes
  | keyof ControllerCodes
  | keyof ProposalCodes;

/** Inputs and state */
interface InputCodes {
  /** An argument is missing, unknown or has an invalid value. Correct the argument that the message names. */
  InvalidArgument: never;
  /** An output resolves to nothing in an input that narrows a key, filters an expiry, protects data or selects existing data. A plain `undefined` in an expiry's filter or `enabled` causes it too, if the expiry would then delete objects sooner. Correct the value, or write the input's [value for "none"](troubleshooting.md#an-output-resolves-to-nothing). */
  MissingOutput: never;
  /** Two resources of the program use the same name for a bucket, account, driver or Kubernetes object. Rename one. Two components can [share a Secret](secret.md#one-secret-for-a-bucket-and-a-database) if one has `adoptSecret`, the other has `joinSecret`, and they write different entries. */
  DuplicateName: never;
  /** The resource does not support `import`, `deletedWith` or lookup by id, or an option that would replace a component has no effect. Remove the option. Adopt buckets with `existingBucketId`, and replace keys with `rotation.trigger`. */
  UnsupportedOption: never;
  /** A warning: a Pulumi option has no effect on this resource. Remove it, or use the alternative in [Resource options](resource-options.md). For a transformation, see [Labels and annotations](resource-options.md#labels-and-annotations). */
  OptionIgnored: never;
  /** A warning: Pulumi runs a component's `beforeDelete` hook after it has deleted the component's keys, objects and data. [Move the hook](resource-options.md#run-a-hook-before-a-deletion). */
  HookTooLate: never;
  /** Two Secrets in the `envFrom` of `podInputs` have the same variables, so the container would see only the last bucket or database. [Give one a prefix](app-bucket.md#several-secrets-in-one-pod), or `prefix: ""` if you intend that order. If two logins mount different certificate authorities at the same path, set `secretMountPath` on one. */
  SecretHidden: never;
  /** A newer version of pulumi-cosi wrote the state. Install the tarball of that version. */
  UnsupportedState: never;
  /** The installed `@pulumi/pulumi` lacks or has changed a private function or field that this package needs. Install the version in the message, or a newer pulumi-cosi. */
  UnsupportedPulumiSdk: never;
  /** A bucket or account was not deleted, because another resource of the program may use it. Resolve the conflict in the message and run `pulumi up`. `--target`, `--exclude` or `--exclude-protected` may have skipped that resource, also through a `PULUMI_OPTION_*` variable. A vendor's driver does not report its store, so two resources with the same driver name and bucket ID also cause this error. */
  OwnershipUnclear: never;
  /** The driver returned NOT_FOUND for a revoke, but the key may still be valid. If the account is gone, set `revokeNotFound: "ignore"` or `PULUMI_COSI_REVOKE_NOT_FOUND=ignore`. */
  RevokeNotFound: never;
}

/** Drivers */
interface DriverCodes {
  /** The driver returned an error, or the connection failed during a call. The first line has the cause and advice, and the last one the RPC, the gRPC code and the resource. Fix the cause and run the same command again. If emptying a large bucket exceeds the Driver's [time limit](drivers.md#timeouts-and-retries), just repeat the command. */
  DriverCallFailed: never;
  /** The driver is not running, listens elsewhere, or its socket is not accessible. Check the endpoint. For a slow start, raise `connectTimeoutSeconds`. */
  DriverUnreachable: never;
  /** A driver configured with `command`, `s3` or `postgres` could not be started or exited. Read its output in the message and correct its settings or credentials. */
  DriverStartFailed: never;
  /** No Pod that matches `pod.selector` became ready within `connectTimeoutSeconds`. Check the namespace, the selector and the Pod's events. */
  DriverPodNotReady: never;
  /** The user may not reach the driver's Pod. Grant `list` on `pods`, and `get` and `create` on `pods/exec`, in its namespace. */
  DriverPodForbidden: never;
  /** The driver's Pod has no relay container, or the container has no `socat`. Add it, or correct `pod.container`. */
  RelayMissing: never;
  /** The kubeconfig points at a different cluster than the one recorded for the driver's Pod or the store's Service. Correct it. After a move, set `pod.clusterUid` or `s3.service.clusterUid` and run `pulumi up`. */
  WrongDriverCluster: never;
  /** The Service of a Driver's `service` does not exist, has no ready Pod, or its Pod rejects connections. Check the name, the Pod's events and the Driver's `dependsOn`. For a slow start, raise `connectTimeoutSeconds`. */
  ServiceNotReady: never;
  /** The Service of a Driver's `service` lacks the port, or selects no Pods. Correct the input that the message names. */
  ServiceMismatch: never;
  /** The user may not reach the store's Service or read its Secret. Bind the Role in `rbac/store-access.yaml` in the store's namespace. */
  StoreForbidden: never;
  /** The Secret of a Driver's `credentialsFromSecret` or `caFromSecret` does not exist or lacks a valid value. Correct the Secret or the input. */
  StoreSecretInvalid: never;
  /** A Secret would get a loopback address, which in a Pod is the Pod itself. Set the Driver's `s3.clientEndpoint` or `postgres.clientHost` to [the address that Pods use](secret.md#a-loopback-address), or use `service` for a server in the cluster. For a new Secret in a cluster on your own machine, this is only a warning. A Secret that already has such an address keeps it. */
  LoopbackEndpoint: never;
  /** A certificate or key is unusable, or the TLS handshake failed. Correct the Driver's `tls` input or renew the certificate. */
  DriverTlsFailed: never;
  /** The server has a different name, contract or protocol than expected. Correct the endpoint or `contract`. A bundled driver must keep its name. If another driver was renamed, set `driverName`. */
  WrongDriver: never;
  /** The driver is configured for a different store than the one that holds the resource. Restore its settings. If the store moved, set `PULUMI_COSI_ACCEPT_STORE` as the message shows. Even if the store has the ownership record, you must confirm a new address with another AWS account or PostgreSQL server, and the new address of an adopted bucket with `settings`. A copy of a PostgreSQL server also needs its [role comments and memberships](database-reference.md#upgrade-to-a-new-server). As a warning, it names the data or the keys that a [move](moving-stores.md#deletes-during-a-move) has left in a store. */
  WrongStore: never;
  /** A warning: a key was not revoked or data was not deleted, because `PULUMI_COSI_STORE_GONE` confirms that [the store is gone](recovery.md#the-store-is-gone). If it returns, delete them there. */
  StoreGone: never;
  /** The bucket, database or account was deleted in the store, and another stack has created one with its name, or `takeOwnershipFrom` has transferred it. It is never changed. Remove the resource from the program and run `pulumi up`. You can then add it with another name, or adopt it if it has your data. The state of an early release may not name a bucket's owner. If such a bucket is yours, as after `pulumi state move`, set `PULUMI_COSI_ACCEPT_OWNER` as the message shows. */
  OtherOwner: never;
  /** The state says `Delete`, but the store has recorded a later `Retain`, or that the data is older than the resource. The data is retained. Delete it in the store. If the stack still has its Driver, you can instead apply the resource again with `Delete` and `protectData: false`, then remove it. */
  RetainedAtStore: never;
  /** The store could not record that a bucket or database is retained. Its data is retained, but an older state with `Delete` could still delete it. If the resource is still in the program, each `pulumi up` tries again. */
  PolicyNotRecorded: never;
  /** An entry of `cosi:resumeData` names data that its resource cannot [return to](several-stacks.md#rules-of-an-entry), for example because the data is gone, another stack has taken ownership, or `cosi:leaveData` has it. Nothing was changed. Correct the entry, or follow the message. Without the entry, the resource may start empty. */
  DataNotResumable: never;
  /** The driver reports a name that the contract does not allow. Correct the name in the driver's configuration. */
  InvalidDriverName: never;
  /** A name or id is empty, and some drivers would apply it to the whole store. If the driver generated it, fix the driver. Otherwise repair the state, or remove the resource with `pulumi state delete`. */
  EmptyDriverId: never;
  /** The program's folder lacks pulumi-cosi or some of its files, or has another version than a plugin or component package. Run `npm ci`, or [install the tarball](installation.md) there. */
  IncompleteInstallation: never;
  /** The Node.js on the `PATH` is older than [the package requires](compatibility.md). Install a later version. */
  NodeTooOld: never;
  /** The process of the components' resources cannot reach `pulumi-resource-cosi`. Make sure that `TMPDIR` is writable, and run the same command again. */
  PluginUnreachable: never;
}

/** Buckets */
interface BucketCodes {
  /** The change would replace a bucket and delete its data, claim a bucket name that could not be checked (unless its class is known to have `Retain`), weaken the lock or policy of an adopted bucket, expire, lock or publish the objects of another stack's bucket, or lower the connection limit of its database. Revert it, or set `protectData: false`. A replacement needs that in a separate update first, and so does a [new address of the store](moving-stores.md#deletes-during-a-move). A [reverted rename](recovery.md#revert-a-rename) needs the alias that the error prints. To revert the move of a renamed claim, set `name` to the claim's name in the cluster. A [lifecycle rule that loses its filter](settings.md#a-rule-that-loses-its-filter) needs a new `id`, whatever `protectData` says. The error also stops a deletion if [the state cannot be read](recovery-reference.md#when-the-state-cannot-be-read). */
  DataProtected: never;
  /** The update would move an application from its bucket or database to another one, or keep it from returning. Add the alias or adopt the data, as the message describes. To [leave the data on purpose](deletion.md#leave-data-on-purpose), run the `pulumi config set` command in the message. An inline program of the Automation API has no folder for that command, so pass its key and value to `stack.setConfig(key, { value }, true)`. After a [rebuild](several-stacks.md#a-staging-stack-that-is-rebuilt), one update with `--continue-on-error` prints the commands of all resources. A resource with a fixed name cannot start empty, because its retained data has that name. Resume the data, even if it is empty, or choose another name. As a warning, it names data that the [search](several-stacks.md#limits-of-the-search) could not read, or that was never released. */
  DataLeftBehind: never;
  /** A renamed resource was removed and is declared again, so no state has the default name of its Secret. [Set the name](recovery-reference.md#revert-a-replacement-or-a-removal) that the message gives. It is a warning if nothing shows that the resource has existed. */
  NameRequired: never;
  /** The state of a plugin resource lacks the environment of its Driver. Run `pulumi up` with the resource in the program before you delete it. Then verify that the resources in the warnings are in the intended store. */
  IncompleteReference: never;
  /** The driver or its store does not support a setting, a narrow key, roles or `additionalBuckets`. Remove the input. After you upgrade or reconfigure the driver, run `pulumi up` once with `PULUMI_COSI_RECHECK_CAPABILITIES=1`. */
  UnsupportedFeature: never;
  /** A replacement would reuse the name of the retained old bucket. Use another name, or adopt the old bucket with `existingBucketId`. */
  BucketNameInUse: never;
  /** The driver already has a bucket of this name. Use another name, or adopt the bucket as the message describes. */
  BucketAlreadyExists: never;
  /** The source of an existing `AppBucket` can change only from a class to a `driver`, with its own bucket in `existingBucketId`. Revert any other change. To migrate, declare a second `AppBucket` and copy the data. If it has never received a bucket, remove it in one update, and add it again in the next. */
  SourceChanged: never;
  /** The source of the `AppBucket` cannot provide this input. Remove the input, or use a source that the message names. */
  UnsupportedBySource: never;
  /** An adopted bucket is never deleted. Set its deletion policy to `Retain`. */
  AdoptedBucket: never;
  /** The bucket or database to adopt does not exist. Correct its id. `pulumi-cosi inventory` lists the buckets of a store. After a [change of `contract`](drivers.md#change-the-contract) to `cosi.v1alpha2`, the driver does not know the id of a bucket. A change to `cosi.v1alpha1` has no such check. */
  BucketNotFound: never;
  /** `takeOwnershipFrom` does not name the owner of the bucket or database, or the driver cannot transfer it. Nothing was changed. Name the owner that the message gives, or remove the input. */
  OwnershipNotTaken: never;
  /** COSI cannot change the parameters of a bucket. Revert the change and use `settings`, or set `configChange: "resend"` on the claim. A vendor's driver may keep a setting whose key you remove from `additionalConfig`, so first set the key to the value that turns the setting off. You can remove a key whose value is `""`. */
  ImmutableParameters: never;
  /** The driver reported success, but its response is unusable. The bucket may exist. Fix the driver and run `pulumi up` again. */
  InvalidCreateResponse: never;
  /** An interrupted create may have left a bucket or account that the driver does not identify. Retry, or clean up the backend and run `pulumi state delete`. */
  UnconfirmedCreate: never;
  /** The deployment was created, but failed or did not become ready in time. Check the driver or raise `readyTimeoutSeconds`, then run `pulumi up`. */
  DeploymentNotReady: never;
  /** The store no longer has the bucket. Restore it, or [replace it with an empty one](recovery.md#the-store-lost-its-data). */
  BucketMissing: never;
  /** The store rejected the value of a setting. The bucket exists. Change or remove the setting and run `pulumi up`. MinIO and Silo apply a bucket policy only to anonymous requests, so a new `Deny` statement is rejected unless it limits public access. [Limit the key](least-privilege.md) instead. */
  SettingRejected: never;
  /** The claim's class sets this value or does not allow it. Remove the setting, or ask the owner of the class to allow it. */
  SettingNotAllowed: never;
  /** Object lock cannot be disabled. Keep `objectLock: {}`, which has no default retention. */
  IrreversibleSetting: never;
}

/** Accesses and Secrets */
interface AccessCodes {
  /** The driver granted access but returned incomplete credentials. Check the driver with `pulumi-cosi conformance`. */
  UnusableCredentials: never;
  /** A layout, key or template of a Secret is invalid or needs a value that the access lacks. Correct the argument that the message names. */
  InvalidSecretContent: never;
  /** An interrupted grant may have left an account that cannot be revoked. Fix the driver and retry, or delete the account in the store and run the command that the error names. On MinIO, an account is a user and a policy of the same name, so delete both. */
  GrantUnconfirmed: never;
  /** The new account of a rotation was not granted, so the old one was kept. Fix the first error and run `pulumi up`. */
  RotationIncomplete: never;
  /** Warning: the change revokes a key before it grants the new one. To avoid the gap, move the workloads to a second access first. */
  AccessInterrupted: never;
  /** Warning: an access with `additionalBuckets` gets another `bucket`. That is a move, so its old key is revoked without an overlap, also for the buckets that stay. To keep the key, keep the former bucket first. Otherwise let the update restart its workloads, or move them to a second access first. */
  FirstBucketChanged: never;
  /** Workloads still use an old key, so it was not revoked, reissued or released to the provider that deletes it. Fix their rollout or restart them, then run `pulumi up`. You can also revert the change. For a slow rollout, raise `rotation.waitSeconds`. `PULUMI_COSI_POD_WAIT_SECONDS=0` ends the key anyway. For a `--replace` of the access, so does `rotation.whenInUse: "revoke"`. */
  OldKeyHeld: never;
  /** The named workloads started with a key that is now revoked, or that another provider may delete. Restart them. If an update could not restart them after a `trigger`, a move or a loss of rights, it fails once, so run `pulumi up` again. The retry of an update that was killed after the revoke also fails once. To let Jobs finish in later rotations, set `rotation.whenInUse` to `"keep"`, or `rotation.overlapHours`. For a key from `existingAccount`, set its `waitForPods`. */
  OldKeyInUse: never;
  /** The Pods that use a key could not be listed. A routine rotation stops for that, and any other key is revoked with this warning. Allow `list` on Pods in the Secret's namespace, or set `rotation.whenInUse` to `"revoke"`. `waitForPods` on a resource that writes no Secret also gives this warning. */
  PodsUnchecked: never;
  /** Warning: an old key is still valid, for its overlap or for the named workloads. Restart those, and run `pulumi up` after the overlap. To revoke it now, set `rotation.overlapHours` to 0, or run `pulumi up` with `PULUMI_COSI_POD_WAIT_SECONDS=0` if there is no overlap. If they reload the Secret, set `rotation.whenInUse` to `"revoke"`. */
  OldKeyValid: never;
  /** Warning: the rights of an account were changed in the store, or it was disabled. `pulumi up --refresh` removes added rights, unless the message names another step. Undo any other change in the store, or change `rotation.trigger`. A scheduled rotation skips a restricted account and tries again one period later, although the preview shows a replacement. Nothing restarts, except that under a saved plan, Pods with `podAnnotations` roll out with the same key. */
  AccountChanged: never;
  /** Warning: the store has an account of an access that the state lacks, as after a restore of either. `pulumi up --refresh` revokes it once no Pod needs it, unless the message asks you to delete it in the store, as for an account with another owner. */
  UntrackedKey: never;
  /** An account has lost its ownership record, for example because its MinIO policy was overwritten. Replace its key as after a leak. If the key in the state no longer proves that the account is yours, delete the account as the message says, and repeat the command. A bucket without its record may be someone else's, so it gets no new access and no risky setting. Check its objects, then [confirm it or give it up](recovery-reference.md#a-bucket-has-lost-its-record). */
  RecordMissing: never;
  /** The store rejects the key of an access. After a refresh, `pulumi up` gives it a new secret. If the key is new, check the driver and its parameters. If it comes from `existingAccount`, correct that input, or set `PULUMI_COSI_VERIFY_CREDENTIALS=false` to use the key anyway, as you must if the store learns the key from the Secret. */
  KeyRejected: never;
  /** The driver reported a successful revoke, but the key still works. Delete the account in the store and retry. Without `verifyCredentials`, the update of a `trigger` fails for this only once. A key is also tried after a [change of `contract`](drivers.md#change-the-contract), if the driver has dropped the contract that granted it. A key that cannot be tried, such as a waiting one, causes a warning. `PULUMI_COSI_VERIFY_CREDENTIALS=false` turns the check off. */
  KeyStillValid: never;
  /** Warning: the store was unreachable, or its response does not show whether the key is valid. Check the endpoint, `caBundle`, the key's permission to list the bucket, and the administrator's to list accounts. On Ceph and IAM, the search for accounts fails after 30 seconds. */
  KeyUnverified: never;
  /** Warning: a token has expired or expires soon. Run `pulumi up`; if that does not renew it, check the driver and change `rotation.trigger`. */
  TokenExpiring: never;
  /** Warning: two accesses have the same account, so revoking one may invalidate both. Use one access, or names that the driver keeps apart. */
  SharedAccount: never;
  /** The old account of a rotation was not revoked because the Secret still contains its keys. Run `pulumi up` without `--target`. If the message names entries that the component does not write, declare them in `secretKeys` or `secretTemplates`, or take the key out of them. */
  SecretNotRotated: never;
  /** A revert or removal would return a Secret to its earlier key, but Pods have started with the later one, which stays valid. Restart those Pods, then repeat the command. For an [adopted Secret](moving-in.md#adopted-secrets), first copy its backup into it. You can also safely revert that removal. */
  RevertedKeyInUse: never;
  /** A `trigger` has replaced a login of an [existing database](existing-database.md#end-the-move), but the role that it acted as can still log in, possibly with a password that a leaked login has set. Run the SQL in the message. The update fails for this only once, and a scheduled rotation only warns. */
  RoleCanLogIn: never;
  /** A removal would restore the login of a role with `NOLOGIN` or an expired password to an adopted Secret. Give the role a new password, and put it in the Secret `<name>-before-adoption`. Then run the SQL in the message, and repeat the command. If no application needs that login any more, delete that Secret instead. */
  RoleDisabled: never;
  /** A removal would restore a key to an adopted Secret, and the store now rejects that key or does not respond. The check needs a `driver` that [tries adopted keys](drivers.md#a-new-key-in-existingaccount), and a key that the store accepted at the component's last write or before. If the store's responses proved nothing at the adoption, `KeyUnverified` warns, and a removal stops only if the store rejects the key, which may then be another service's. The same holds if the state is older than the update that overwrote the key. If such a state knows no other working key, it cannot try this one, and a removal always stops. Put a working key into the Secret `<name>-before-adoption`, and repeat the command. If no application needs the key, delete that backup instead, which loses all its entries. `PULUMI_COSI_VERIFY_CREDENTIALS=false` skips the check. If the store is gone, use the `PULUMI_COSI_STORE_GONE` value from the error. */
  OldKeyRejected: never;
  /** `restartWorkloads: true` lacks a right, or the API server did not accept a restart. Fix the cause in the message and run `pulumi up`, or remove the input. In a rotation, the error also says [whether the old key is valid](rotation-reference.md#failed-updates). */
  RestartFailed: never;
  /** Warning: the update could not restart the named workloads, for the reason in the message. Replace their Pods yourself. For later rotations, allow `get` and `patch` on them, or set `rotation.overlapHours` to let Jobs finish. */
  NotRestarted: never;
  /** Warning: with `restartWorkloads: false`, a new `rotation.trigger` revokes the old key under the Pods that use it. Remove that input, or put `podAnnotations` in their Pod template. If the application rereads its Secret, set `rotation.whenInUse` to `"revoke"`. */
  RestartNeeded: never;
  /** A workload that the update restarted has fewer new replicas available than it had before. Fix it, or raise `rotation.waitSeconds` if its Pods start slowly, then run `pulumi up`. Ctrl-C during that wait also gives this error. The time limit starts again with each replica that becomes available, unless the update changes a `trigger` or the old key can wait. */
  WorkloadUnavailable: never;
  /** Warning: the update restarts the named workloads, but does not [wait for the result](rotate-keys.md#restart-workloads). Check them with `kubectl rollout status`. */
  RestartUnchecked: never;
}

/** Kubernetes */
interface KubernetesCodes {
  /** An object with this name exists and this stack does not own it. Choose another name, or [adopt an application's Secret](moving-in.md). Delete the object only if nothing uses or declares it. After a [rename or its revert](recovery.md#revert-a-rename), add the alias that the error prints. A Secret that was restored without its ownerReference also causes this error. If that Secret is older than a rotation, follow the message, and then restart the Pods that have read the restored key. */
  ForeignObject: never;
  /** Warning: `adoptSecret` has adopted a Secret with the label or annotation of Argo CD 2, Kyverno or kubernetes-replicator, which may restore the old key or delete the Secret. Make that controller stop managing the Secret, or set another `secretName`. */
  SecretManaged: never;
  /** A Secret was not adopted, because an entry that the component does not write has [the application's old key](secret.md#entries-with-the-old-key). Declare that entry in `secretKeys` or `secretTemplates`, or list it in `keepEntries` if it serves something else. The old secret is that of `existingAccount`, or a value that the component overwrites with its own secret. It is found anywhere in an entry if it has at least 16 characters. A shorter one is found only as a URL's password, or as a whole entry with a name such as `DB_PASS`. The ID or role that belongs to it counts too. If the component overwrites only one half of a key, the other is found by its entry's name, as with `S3_ID` beside `S3_SECRET`, or as the user of a URL without a password. `status` reports such an entry for as long as `existingAccount` or the backup has the old secret. The code is only a warning if the component overwrites no secret, and so cannot know the old one, if it overwrites a secret and finds no ID, or if a `trigger` ends a key of which another entry has a copy. */
  OldKeyInSecret: never;
  /** An object that the resource needs does not exist. Create it, or run `pulumi up --refresh` if the stack manages it. */
  ObjectMissing: never;
  /** The object is being deleted. If that was a mistake, [recover it](recovery.md#a-claim-was-deleted-by-mistake). Finishing the deletion applies its deletion policy. In controller mode, [the platform ends a pending deletion](claims-reference.md#a-deletion-that-stays-pending). */
  ObjectTerminating: never;
  /** The current state of an object does not allow the operation. The message names the object and the fix. */
  ObjectConflict: never;
  /** A finalizer keeps a deleted object in the cluster. Have its owner remove it, then run the command again. */
  DeletionBlocked: never;
  /** An admission policy removed an annotation, finalizer or ownerReference that pulumi-cosi needs. Exempt them from the policy. */
  MetadataRemoved: never;
  /** No kubeconfig was found, or it lacks the context, cluster or user. Check it with `kubectl config view --minify`. */
  InvalidKubeconfig: never;
  /** The kubeconfig's credentials are missing or expired. Log in again. If the stack stores the kubeconfig, `destroy` and `refresh` need `--run-program` to use a new one. */
  KubernetesAuthFailed: never;
  /** The API server is unreachable or failing, or another server responded. Check its address and any proxy. */
  KubernetesUnavailable: never;
  /** The API server rejected a request. Create the namespace, or fix the permission, admission policy, quota or field that the message names. */
  KubernetesRejected: never;
  /** The kubeconfig points to a different cluster than the state records. Stay in the original cluster with `kubeconfig`, or [confirm a move](clusters.md#stay-or-move-after-clusterchanged) with `clusterUid`: on an app component that has a `driver`, and otherwise in `install()`. It is a warning if the clusters [cannot be compared](clusters.md#the-clusters-identity). */
  ClusterChanged: never;
  /** A component's `context`, or the `kubeconfig` of its bucket, leads to another cluster than its provider, or it lacks the provider that `pulumi:disable-default-providers` requires. An empty or missing `kubeconfig` or `context` has the same effect, also in a Driver. Use only a provider, or set `kubeconfig`. For an existing resource this is a warning. */
  AmbiguousCluster: never;
  /** New settings replace a Kubernetes provider, also the default one, which would delete a component's namespace and the volume claims in it. [Apply a `clusterIdentifier` first](clusters.md#a-new-address-or-certificate-authority). After an update without a preview, the namespace already awaits its deletion, and a revert stops too. Do not remove the component. First run the repair that the error prints, which changes only the state. `ProviderReplaced` is only a warning if the preview does not know the kubeconfig, or if the state cannot be read. */
  ProviderReplaced: never;
  /** `install({ resourceName })`, or its default, changed in an existing stack, or `--replace` replaced the CustomResourceDefinitions resource. Restore the name, or set the `stackId` that the message gives. */
  InstallationRenamed: never;
  /** A controller, sidecar or operator would act on the same objects. Set `mode: "controller"` or stop it. If the check is mistaken, disable it with `install({ allowController: true })`. It never blocks a rotation or `destroy`. It only warns if it finds another driver's sidecar, or if you lack its [permissions](permissions.md#claims-in-direct-mode). */
  ControllerConflict: never;
  /** An installed CRD has the wrong scope, version or schema, or is not established. Install the required version or use another cluster. To remove resources whose version is no longer served, set the `PULUMI_COSI_VERSION_GONE` that the message gives. In direct mode, a refresh drops the objects of `@pulumi/kubernetes` from the state, and `pulumi up` then fails until you have removed the model's classes too. */
  UnusableCrd: never;
}

/** Claims and classes */
interface ClaimCodes {
  /** The class does not exist in the cluster. An update waits up to 20 seconds for it, in case the same update creates it. Create it or correct the name. */
  ClassNotFound: never;
  /** The status of a claim or Bucket object is not ready. Run `pulumi up --refresh` in the stack that owns it. */
  BucketNotReady: never;
  /** Another claim or access uses the bucket. Remove that one first, or choose another bucket. */
  BucketInUse: never;
  /** The backend may have a bucket or account that is not in the state. Run `pulumi up` with the resource declared, then destroy it. */
  UntrackedResource: never;
  /** An interrupted run may have revoked the credentials. Run `pulumi up --refresh` to issue new ones, or finish `pulumi destroy`. */
  CredentialsRevoked: never;
  /** An interrupted destroy may have deleted the bucket. Finish the destroy, then run `pulumi up`. */
  DeletionIncomplete: never;
  /** The ObjectBucketClaim is missing, unbound, incomplete or managed elsewhere. Fix the cause in the message, or remove the claim from the program. For an `AppDatabase`, either the driver did not create the database of `existingDeploymentId`, so [use `existingDatabase`](existing-database.md) from the stack's configuration, or the driver rejects the database or role of `existingDatabase`. */
  AdoptionFailed: never;
  /** The change cannot be applied to an existing or adopted claim. Revert it, or declare a new claim. */
  ClaimImmutable: never;
}

/** Controller mode and classes by name */
interface ControllerCodes {
  /** The cluster's controller did not finish in time. Fix the cause in the message and run the command again, which continues with the same objects. To wait longer, raise `timeoutSeconds`. */
  ControllerTimeout: never;
  /** The `mode` of an existing claim cannot change. Revert it. To migrate, retain the bucket, remove the claim, and bind a new claim to the existing bucket. */
  ModeChanged: never;
  /** The argument does not work in this mode, or a claim and its class use different modes. Remove the argument or correct `mode`. */
  UnsupportedInMode: never;
  /** The class or static bucket belongs to a different driver. Correct its name or the `driver`. */
  ClassDriverMismatch: never;
  /** The program does not match the existing object that it adopts or resumes. Use the object's values. */
  SpecMismatch: never;
}

/** The 2020 proposals */
interface ProposalCodes {
  /** The class or Bucket has another protocol or provisioner than the request, or lacks a field that it needs. Change the request, the class or the driver. */
  IncompatibleClass: never;
  /** A protocol has more than one default BucketClass. Set `isDefaultBucketClass` on only one. */
  DefaultClassConflict: never;
  /** The Bucket does not permit the request's namespace. Its owner must add the namespace and its UID to `permittedNamespaces`. */
  NamespaceNotPermitted: never;
  /** The change would replace a BucketRequest that owns a retained Bucket, or point it at another Bucket. Revert it and add a request with a new name. */
  RequestNotReplaceable: never;
}
