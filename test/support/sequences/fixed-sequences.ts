/** Sequences that the few seeds of the tests may not reach. Most of them once violated an invariant. */
export const fixedSequences: Readonly<Record<string, string>> = {
  "a rebuild of an AppBucket, a claim and a renamed bucket, beside another stack": `minio minio
    production add slot=a app; production up; staging add slot=a app; staging add-claim slot=b access=rw
    staging add slot=c access=rw; staging up; staging rename slot=c alias; staging rebuild at=1`,
  "another stack took the name of a deleted bucket": `minio minio
    staging add slot=a bucket=logs delete=emptying; staging up; staging admin-delete slot=a
    production add slot=b bucket=logs; production up
    staging set slot=a setting=expire-all; staging up refresh; staging remove slot=a; staging up`,
  "a stranger created the name of a deleted bucket on Garage": `garage minio
    staging add slot=a access=rw; staging up; staging admin-recreate slot=a
    staging set slot=a setting=expire-all; staging up; staging rotate slot=a; staging up`,
  "lifecycle parameters with a prefix and a tag on Garage": `garage minio
    staging add slot=a parameter=expire-prefix; staging up; staging add slot=b parameter=expire-tagged; staging up`,
  "a switch to Retain while replaceWith replaces the bucket": `minio minio
    staging add slot=a delete=emptying unprotected; staging add slot=b delete=emptying
    staging replace-with slot=b of=a; staging up
    staging change-parameter slot=a parameter=unversioned; staging toggle-policy slot=b; staging up skip-preview`,
  "an expiry that is reverted while reads are stale": `minio minio
    staging add slot=a; staging set slot=a setting=tags; staging up; staging set slot=a setting=expire-all; staging up
    staging unset slot=a; staging up-with-stale-reads seed=1`,
  "a rotation in another store's shell": `minio minio
    staging driver shell; staging add slot=a bucket=photos access=rw; staging up
    staging admin-create bucket=photos store=second; staging rotate slot=a; staging up-in-wrong-shell`,
  "a setting moved between two resources": `minio minio
    staging add slot=a; staging share slot=b of=a setting=versioning; staging up
    staging move-settings to=owner; staging up`,
  "a notification that is moved, and then released": `minio minio
    staging add slot=a; staging share slot=b of=a setting=notify; staging up
    staging move-settings to=owner; staging up; staging remove slot=b; staging remove slot=a; staging up`,
  "an expiry on another stack's bucket": `minio minio
    production add slot=a bucket=photos; production up
    staging adopt slot=a bucket=photos setting=expire-all; staging up`,
  "the wrong bucket was adopted and configured": `minio minio
    staging admin-create bucket=photos configured; staging admin-create bucket=logs
    staging adopt slot=a bucket=photos setting=expire-all; staging up; staging change-bucket slot=a bucket=logs; staging up`,
  "renaming an access that reads a second bucket": `minio minio
    staging add slot=a; staging add slot=b access=rw; staging also-read slot=b of=a; staging up
    staging rename-access slot=b alias; staging up; staging rename-access slot=b; staging up`,
  "a Deny statement that MinIO does not apply to keys": `minio minio
    production add slot=a; production set slot=a setting=deny-delete; production up`,
  "an edited access class": `minio minio
    staging add slot=a access=wo class; staging up; staging change-mode slot=a mode=ro; staging up`,
  "narrowing and widening a key with a second bucket": `minio minio
    staging add slot=a app; staging add slot=b app; staging toggle-access slot=b role=second mode=rw
    staging also-read slot=b of=a; staging change-limit slot=b role=second limit=backup; staging up
    staging change-limit slot=b role=second limit=no-delete; staging change-limit slot=a limit=prefix
    staging move-secret slot=a; staging up`,
  "a prefix on Garage": `garage minio
    staging add slot=a access=rw; staging up; staging change-limit slot=a limit=prefix; staging up skip-preview`,
  "a move to a store that has the bucket but not the account": `minio minio
    staging add slot=a access=rw; staging up
    staging rotate slot=a; staging move-store copy=tags; staging up-accepting-store`,
  "a move in the shell that also replaces an unprotected bucket, and its revert": `minio minio
    staging driver shell; staging add slot=a unprotected bucket=photos delete=emptying; staging up
    staging move-shell; staging change-parameter slot=a parameter=unversioned; staging up`,
  "a move of the store in which an option replaces an unprotected claim, and its revert": `minio minio
    staging add-claim slot=a unprotected bucket=photos delete=emptying; staging trigger-claim slot=a; staging up
    staging move-store copy=tags; staging trigger-claim slot=a; staging up`,
  "a failed rollout of narrower rights, and its revert": `minio minio
    staging add slot=a app; staging up; staging change-limit slot=a limit=prefix; staging up-failing-rollout`,
  "a failed rollout to a new bucket, and its retry": `garage minio
    staging add slot=a app delete=emptying unprotected; staging up
    staging change-bucket slot=a bucket=logs; staging up-failing-rollout retry`,
  "a failed rollout to a new bucket, and its revert": `minio minio
    staging add slot=a app bucket=photos delete=emptying unprotected; staging up
    staging change-bucket slot=a bucket=logs; staging up-failing-rollout`,
  "a reverted replacement whose create failed": `minio minio
    production add slot=a bucket=logs; production up
    staging add slot=a bucket=photos; staging up; staging change-bucket slot=a bucket=logs; staging up`,
};

/** Sequences with failures and older states. They run on the fake stores and on the real ones, and must end alike. */
export const recoverySequences: Readonly<Record<string, string>> = {
  "a lost key and a lost bucket that a refresh finds": `minio minio
    staging add slot=a app; staging up; staging admin-revoke slot=a; staging up refresh
    staging admin-delete slot=a; staging up refresh`,
  "a new access, a rotation and an expiry for a stranger's bucket, and for one that is then confirmed": `minio minio
    staging add slot=a app; staging up; staging admin-overwrite-tags slot=a
    staging set slot=a setting=expire-tmp; staging up; staging up-confirming slot=a
    staging set slot=a setting=expire-tmp; staging add-claim slot=b access=rw; staging up
    staging admin-recreate slot=b; staging rotate slot=b; staging up
    staging toggle-access slot=b role=second mode=ro; staging up`,
  "a changed secret, wider rights and a disabled account": `minio minio
    staging add slot=a app; staging add-claim slot=b access=ro; staging up
    staging change-account slot=a what=secret; staging change-account slot=b what=rights
    staging change-account slot=b what=secret; staging change-account slot=a what=status`,
  "wrong keys in existingAccount": `minio minio
    staging add slot=a app; staging add-claim slot=b access=ro; staging add slot=c access=rw; staging up
    staging paste-wrong-key slot=a mistake=secret; staging paste-wrong-key slot=b mistake=id
    staging paste-wrong-key slot=c mistake=id`,
  "policies that were overwritten without their record": `minio minio
    staging add slot=a app; staging add-claim slot=b access=ro; staging up
    staging change-account slot=a what=record; staging change-account slot=b what=record`,
  "restores of the store that revive a rotated key and a wider one": `minio minio
    staging add slot=a app; staging add-claim slot=b access=rw; staging up
    staging restore-store slot=a by=trigger; staging restore-store slot=a by=rights; staging restore-store slot=b by=trigger`,
  "the reuse of a renamed access's name": `minio minio
    staging add slot=a access=rw; staging up; staging reuse-name slot=a; staging restore-store slot=a by=trigger`,
  "the destroy of a state from before two rotations": `minio minio
    staging add slot=a app; staging add-claim slot=b access=rw; staging up
    staging rotate slot=a; staging rotate slot=b; staging up; staging change-mode slot=a mode=ro; staging rotate slot=b; staging up
    staging import-and-destroy age=2`,
  "the revert of an accepted move to another store": `minio minio
    staging add slot=a app bucket=photos; staging up
    staging move-store copy=tags; staging up-accepting-store; staging revert-update`,
  "a move back to the first store in an update that also rotates": `minio minio
    staging add slot=b access=ro; staging up; staging move-store copy=tags; staging up-accepting-store
    staging rotate slot=b; staging move-store; staging up-accepting-store`,
  "a failed rollout from a key to a role, its retry, and a failed return": `minio minio
    staging add slot=a app; staging up; staging use-role slot=a name=web; staging up-failing-rollout retry
    staging use-role slot=a; staging up-failing-rollout`,
  "a narrower role whose grant loses its reply, and another ServiceAccount": `minio minio
    staging add slot=a app; staging use-role slot=a name=web; staging up
    staging change-limit slot=a limit=prefix; staging up-in-outage at=1 lost-reply then=revert
    staging change-mode slot=a mode=ro; staging up-failing-step at=1 of=access on=delete then=retry
    staging use-role slot=a name=jobs; staging up-killed after=1; staging admin-revoke slot=a`,
  "a claim's failed rotation, its revert, and a change to a role": `minio minio
    staging add-claim slot=a access=rw; staging up
    staging change-mode slot=a mode=ro; staging rotate slot=a; staging up-in-outage at=1 lost-reply then=revert
    staging use-role slot=a name=web; staging up-failing-step at=1 of=access then=retry`,
  "a protected claim that moves, and the import of a state from before Retain": `minio minio
    staging add-claim slot=a access=rw delete=emptying; staging up; staging move-claim slot=a; staging up-twice
    staging toggle-policy slot=a; staging up; staging remove slot=a; staging import-state age=1`,
  "a failed rename of a claim with an alias, its rejected revert, and the advised alias": `minio minio
    staging add-claim slot=a access=rw delete=emptying; staging up
    staging rename slot=a alias; staging rotate slot=a; staging up-failing-step at=1 then=revert`,
  "a claim's new parent in a rejected update, and its revert": `minio minio
    staging add-claim slot=a delete=emptying; staging up
    staging move-claim slot=a; staging wrap slot=a alias; staging up skip-preview`,
  "the rejected move of a claim that got a parent earlier, and its revert": `minio minio
    staging add-claim slot=a delete=emptying; staging up; staging wrap slot=a alias; staging up
    staging move-claim slot=a; staging up skip-preview`,
  "a failed second rename of an AppBucket and of a Bucket, and its revert": `minio minio
    staging add slot=a app delete=emptying; staging add slot=b delete=emptying; staging up
    staging rename slot=a alias; staging wrap slot=b alias; staging up
    staging rename slot=a alias; staging rotate slot=a; staging up-failing-rollout
    staging rename slot=b alias; staging rotate slot=a; staging up-failing-rollout`,
  "a failed second rename of an AppBucket with a bucketName, and its revert": `minio minio
    staging add slot=a app bucket=photos; staging up; staging rename slot=a alias; staging up
    staging rename slot=a alias; staging up-failing-rollout`,
  "a failed second rename of an AppBucketAccess, and its revert": `minio minio
    staging add slot=a app; staging toggle-access slot=a role=second mode=ro; staging up
    staging rename-access slot=a role=second alias; staging up
    staging rename-access slot=a role=second alias; staging rotate slot=a; staging up-failing-rollout`,
  "a claim's change to a bucketName that is taken, and its revert": `minio minio
    staging add-claim slot=a bucket=logs access=rw; staging admin-create bucket=photos; staging up
    staging change-bucket slot=a bucket=photos; staging up`,
  "a renamed bucket's failed move to another Driver, and its revert": `minio minio
    staging declare-drivers; staging add slot=b access=rw unprotected delete=emptying; staging up
    staging rename slot=b alias; staging up
    staging change-driver slot=b to=next; staging up-failing-step at=1 of=access then=revert`,
  "a claim's move that fails before and after its new binding, and the reverts": `minio minio
    staging add-claim slot=a access=rw; staging up
    staging move-claim slot=a; staging up-in-outage at=2 then=revert
    staging move-claim slot=a; staging up-failing-step at=1 of=binding on=create then=revert`,
  "an expiry on the bucket of a claim that the same update removes": `minio minio
    staging add-claim slot=a; staging up; staging readopt slot=a setting=expire-tmp; staging up`,
  "the revert of a removed expiry while a store without tags still returns it": `plain plain
    staging add slot=a setting=expire-by-tag; staging add slot=b; staging up
    staging set slot=b setting=expire-tmp; staging unset slot=a; staging up-with-stale-reads seed=1`,
  "the revert of removed public access while a store without tags still returns it": `plain plain
    staging add slot=a setting=public-read; staging add slot=b; staging up
    staging set slot=b setting=expire-tmp; staging unset slot=a; staging up-with-stale-reads seed=1`,
  "a rename with an alias that fails between two children, and its retry": `minio minio
    staging add-claim slot=a access=rw; staging up
    staging rename-access slot=a alias; staging set slot=a setting=tags; staging up-failing-step at=1 of=bucket then=retry`,
  "a change of Driver whose rollout fails, its revert, and the move to a copy": `minio minio
    staging declare-drivers; staging add slot=a app; staging add slot=b access=rw; staging up
    staging change-driver slot=a to=next; staging up-failing-rollout
    staging change-driver slot=a to=next copy; staging change-driver slot=b to=other copy; staging up`,
  "a retried adoption through a second Driver": `minio minio
    staging add slot=a delete=emptying; staging up; staging readopt slot=a app other-driver; staging up-twice`,
  "the import of a state from before Retain": `minio minio
    staging add slot=a delete=emptying; staging up; staging toggle-policy slot=a; staging up
    staging remove slot=a; staging import-state age=1`,
  "a failed rollout of a new parent, and its revert": `minio minio
    staging add slot=a app; staging up; staging wrap slot=a; staging up-failing-rollout`,
  "a revoke whose reply is lost, and its revert": `minio minio
    staging add slot=a access=rw; staging up; staging remove slot=a; staging up-in-outage at=1 lost-reply then=revert`,
  "a failed change from a generated name, its revert, and the advised return": `minio minio
    staging add slot=a app unprotected delete=emptying; staging up
    staging change-bucket slot=a bucket=photos; staging up-failing-rollout
    staging name-first-bucket slot=a; staging up`,
  "a late alias of a retained AppBucket and of a claim": `minio minio
    staging add slot=a app; staging add-claim slot=b access=rw; staging up
    staging late-alias slot=a by=parent at=1 on=delete; staging late-alias slot=b by=name at=1 on=delete`,
  "an alias and a replacement in one update": `minio minio
    staging add slot=a setting=versioning; staging up
    staging rename slot=a alias; staging change-bucket slot=a bucket=photos; staging up`,
  "an alias, Retain and --replace in one update": `minio minio
    staging add slot=a delete=emptying; staging add slot=b app delete=emptying; staging up
    staging wrap slot=a alias; staging toggle-policy slot=a; staging up-replace slot=a
    staging rename slot=b alias; staging toggle-policy slot=b; staging up-replace slot=b`,
  "the revert of a failed adoption of the stack's own bucket": `minio minio
    staging add slot=a bucket=photos; staging add slot=b; staging up; staging remove slot=b
    staging adopt slot=b access=wo bucket=photos; staging up-failing-step at=1 of=access then=revert`,
  "the replacement of a retained bucket that is public": `minio minio
    staging add slot=b setting=public-read; staging up
    staging change-parameter slot=b parameter=expire-tagged; staging up`,
  "the removal of a claim's access after a move to another store": `minio minio
    staging add-claim slot=a access=rw; staging add-claim slot=b access=rw; staging up
    staging move-store copy=tags; staging remove slot=a; staging up-accepting-store`,
  "failed steps on a bucket with retention": `minio minio
    staging add slot=a delete=emptying; staging lock slot=a setting=lock-for-a-day
    staging up-failing-step at=1 of=bucket then=retry
    staging set slot=a setting=public-read; staging up-failing-step at=1 then=retry
    staging remove slot=a; staging up-failing-step at=1 on=delete then=retry`,
  "the revert of an adoption that added an expiry and public access": `minio minio
    staging admin-create bucket=photos; staging adopt slot=a bucket=photos setting=expire-all
    staging set slot=a setting=public-read; staging up; staging remove slot=a; staging up
    staging adopt slot=b bucket=photos setting=expire-tmp; staging up-in-outage at=1 lost-reply then=revert`,
  "the destroy of an adoption that added public access": `minio minio
    staging admin-create bucket=photos; staging adopt slot=a bucket=photos setting=public-read
    staging up; staging destroy`,
  "a wider expiry by a second resource, and its revert": `minio minio
    staging add slot=a setting=expire-by-tag; staging up
    staging readopt slot=a setting=expire-all access=rw other-driver; staging up-in-outage at=2 then=revert`,
  "a failed new parent that turns emptyOnDelete off, and its revert": `minio minio
    staging add slot=a setting=expire-by-tag bucket=photos delete=emptying; staging up
    staging wrap slot=a; staging up-in-outage at=2 then=revert; staging destroy`,
  "a failed adoption of a Secret, its revert, a rotation and an older state": `minio minio
    staging add slot=b; staging up
    staging add slot=a app; staging toggle-adopted-secret slot=a; staging up-failing-step at=1 of=workload then=revert
    staging add slot=a app; staging toggle-adopted-secret slot=a; staging up; staging rotate slot=a; staging up
    staging remove slot=a; staging up; staging import-state age=1`,
  "edits of a Secret that its component created, a rotation and a removal": `minio minio
    staging add slot=a app; staging toggle-adopted-secret slot=a absent; staging up
    staging admin-edit-secret slot=a writes=value; staging rotate slot=a; staging up
    staging admin-edit-secret slot=a writes=key; staging remove slot=a; staging up`,
  "the failed removal of a renamed AppBucket, and its revert": `minio minio
    staging add slot=b; staging add slot=a app; staging up; staging rename slot=a alias; staging up
    staging remove slot=a; staging remove slot=b; staging up-failing-step at=2 of=bucket on=delete then=revert`,
  "a failed transfer of ownership, and its revert": `minio minio
    production add slot=a bucket=photos; production up
    staging add slot=b; staging up
    staging take-ownership slot=a bucket=photos from=owner delete=emptying app
    staging up-failing-step at=1 of=access then=revert`,
  "a bucket's new parent without an alias, in an update that is killed": `minio minio
    staging add slot=a access=ro bucket=photos; staging up; staging wrap slot=a; staging up-killed after=2`,
  "a create of another stack's bucket whose reply is lost, and its revert": `minio minio
    production add slot=a bucket=photos; production up
    staging add slot=a bucket=photos delete=emptying; staging up-in-outage at=1 lost-reply then=retry`,
  "public access that a rejected expiry replaces, on a store without tags": `plain plain
    staging add slot=a setting=public-read delete; staging up
    staging set slot=a setting=expire-tmp; staging up-twice`,
  "an expiry on a store without tags": `plain plain
    staging add slot=a setting=expire-tmp delete; staging up
    staging set slot=a setting=expire-all; staging up-twice`,
};

/** Failures that `soak --part search` found. They run only on fake stores, so they can use every operation. */
export const searchSequences: Readonly<Record<string, string>> = {
  "the delete of a moved bucket whose name is the same in both stores, while the old store is down": `minio minio
    staging declare-drivers; staging add slot=a unprotected bucket=logs delete; staging add slot=b; staging up-once
    staging change-driver slot=a to=next; staging up-replace slot=b; staging remove slot=b; staging up-without-store store=first`,
  "the revert of a rename while a stuck rollout holds a waiting key": `minio minio
    staging add slot=a app; staging up-once; staging start-pods of=a kind=plain stalls; staging set-rotation of=a in-use=keep
    staging change-mode slot=a mode=ro; staging up-once; staging rename slot=a alias; staging change-trigger of=a
    staging up-failing-rollout`,
  "the retry of an intended move whose workload has failed": `minio minio
    staging add slot=b unprotected app delete=emptying; staging up; staging change-parameter slot=b parameter=unversioned
    staging toggle-policy slot=b; staging up-failing-step at=1 of=workload then=retry`,
  "the rerun after a rotation has failed once, which deletes a replaced bucket": `minio minio
    staging declare-drivers; staging add slot=a app; staging add slot=b unprotected delete=emptying; staging up-once
    staging start-pods of=a kind=plain stalls; staging wait hours=25; staging up-without-store store=first
    staging change-driver slot=b to=other; staging change-trigger of=a; staging import-state age=1`,
  "a rebuild that gives a class's expiry to a new bucket, and not to a retained one": `minio minio
    staging add-claim slot=a delete=emptying; staging add-claim slot=b delete=by-class; staging toggle-policy slot=b
    staging rebuild at=1 class=expires`,
  "a new parent of a claim whose Secret also reads another bucket": `minio minio
    staging add-claim slot=a unprotected; staging add-claim slot=b access=ro delete=emptying; staging also-read slot=b of=a
    staging up; staging wrap slot=b; staging up-replace slot=a`,
  "a killed rebuild that makes its retained bucket public": `minio minio
    staging add slot=a; staging rebuild fault=kill at=2 setting=public-read`,
  "a claim that is declared again under its name from before a rename": `minio minio
    staging add-claim slot=b; staging up; staging wrap slot=b alias; staging up; staging remove slot=b
    staging add-claim slot=b; staging up`,
  "a refresh that finds two strangers' buckets, of which one stops the update": `minio minio
    staging add slot=a setting=expire-by-tag app; staging add slot=b; staging up-once; staging admin-recreate slot=a
    staging admin-recreate slot=b; staging up refresh`,
  "a return to a fixed name after a first attempt has failed": `minio minio
    staging add slot=a bucket=photos; staging up; staging destroy; staging add slot=a access=rw bucket=photos
    staging reuse-name slot=a`,
  "a return to a store after the key has gained a bucket": `minio minio
    staging add slot=a; staging add slot=b access=ro; staging up; staging also-read slot=b of=a
    staging move-store copy=objects; staging up-accepting-store; staging move-store; staging up-accepting-store`,
  "a return to a store after the key has lost a bucket": `minio minio
    staging add slot=a; staging add slot=b access=ro; staging also-read slot=b of=a; staging up
    staging move-store copy=objects; staging up-accepting-store; staging also-read slot=b; staging up
    staging move-store; staging up-accepting-store`,
  "a move to a store that lacks a bucket which was taken over": `minio minio
    production admin-create bucket=photos; production take-ownership slot=c bucket=photos from=owner delete=emptying
    production up; production move-store; production up-accepting-store`,
  "the destroy of a bucket's owner, and of an adopter that has made it public": `minio minio
    staging add slot=c bucket=photos; staging up; staging adopt slot=b setting=public-read bucket=photos; staging up
    staging destroy`,
  "a rebuild that finds two retained buckets of one resource": `minio minio
    staging add slot=b; staging late-alias slot=b by=parent at=2 on=delete; staging rebuild at=1`,
  "an overlap that starts with the import of a state from before a rotation": `minio minio
    staging add slot=a app; staging set-rotation of=a; staging up-once; staging start-pods of=a kind=recreate
    staging change-trigger of=a; staging up-failing-rollout; staging wait hours=25
    staging set-rotation of=a days=1 overlap=24 in-use=revoke; staging import-state age=1; staging stall-pods; staging up`,
  "a failed --replace of a renamed, lost bucket, and the return to its first name": `minio minio
    staging add slot=a app delete; staging add slot=b; staging up; staging remove slot=a; staging up-twice
    staging admin-delete slot=b; staging rename slot=b alias; staging remove slot=a; staging import-state age=1`,
  "a killed rebuild of a claim that now names another bucket": `minio minio
    staging add-claim slot=b; staging up; staging destroy; staging add-claim slot=b bucket=logs; staging up-killed after=2`,
  "the revert of a move of a bucket whose explicit name was removed earlier": `minio minio
    staging declare-drivers; staging add slot=a unprotected app delete; staging set-rotation of=a wait=0; staging up-once
    staging start-pods of=a kind=annotated; staging change-bucket slot=a bucket=logs; staging up
    staging change-driver slot=a to=next copy; staging up-without-store store=second`,
  "the revert of a claim's rename and move, which has deleted the claim": `minio minio
    staging add-claim slot=a access=rw; staging up; staging rename slot=a alias; staging move-claim slot=a
    staging up-failing-step at=1 of=binding on=create then=revert`,
  "the revert of a claim's rename and new bucket name": `minio minio
    staging add-claim slot=a access=rw; staging up; staging rename slot=a alias; staging change-bucket slot=a bucket=logs
    staging up-failing-step at=1 of=access on=create then=revert`,
  "a failed destroy while two entries have one account": `minio minio
    staging add slot=a app unprotected; staging add slot=b access=rw; staging toggle-policy slot=a; staging up
    staging rename-access slot=b alias; staging wrap slot=a; staging up; staging destroy; staging up refresh`,
  "a refresh of an account whose key an older state lacks": `minio minio
    staging add-claim slot=a access=rw; staging up-once; staging admin-recreate slot=a; staging rotate slot=a; staging up
    staging admin-revoke slot=a; staging import-state age=1; staging up refresh`,
  "the revert of a failed replacement of a renamed, unprotected bucket": `minio minio
    staging add slot=a unprotected app delete=emptying; staging up-once; staging rename slot=a alias; staging up-once
    staging change-bucket slot=a bucket=logs; staging up-failing-rollout`,
  "the import of a state from before other entries overwrote a disabled key": `minio minio
    staging admin-create-old-keys; staging add slot=a app; staging toggle-adopted-secret slot=a; staging up-once
    staging toggle-own-entries; staging admin-disable-old-keys; staging import-state age=1`,
  "an update that would restore a disabled key whose overwrite an imported state lacks": `minio minio
    staging admin-create-old-keys; staging add slot=a app; staging toggle-adopted-secret slot=a; staging up-once
    staging toggle-own-entries; staging admin-disable-old-keys; staging toggle-own-entries
    staging import-state age=1`,
  "a destroy that would restore a disabled key whose overwrite an imported state lacks": `minio minio
    staging admin-create-old-keys; staging add slot=a app; staging toggle-adopted-secret slot=a; staging up-once
    staging toggle-own-entries; staging admin-disable-old-keys; staging import-and-destroy age=1`,
  "the import of a state from before a rotation, and an update that would restore a disabled key": `minio minio
    staging admin-create-old-keys; staging add slot=a app; staging toggle-adopted-secret slot=a; staging toggle-own-entries
    staging admin-disable-old-keys; staging change-trigger of=a; staging up; staging toggle-own-entries
    staging import-state age=1`,
  "a destroy with an older state that cannot try an overwritten key": `minio minio
    staging add slot=a app; staging toggle-adopted-secret slot=a; staging up-once; staging toggle-own-entries; staging up
    staging import-and-destroy age=1`,
  "the import of a state from before a database joined a Secret": `minio minio
    staging add slot=a app; staging toggle-adopted-secret slot=a; staging up-once; staging toggle-joined-database
    staging up; staging import-state age=1`,
  "the import of a state from before a failed update joined a database to a Secret": `minio minio
    staging add slot=a app; staging toggle-adopted-secret slot=a; staging up-once; staging toggle-joined-database
    staging up-failing-step at=3 of=access then=edit; staging import-state age=1`,
  "the revert of a failed update whose key could also set a retention": `minio minio
    staging add slot=a app; staging toggle-adopted-secret slot=a; staging set-rotation of=a wait=0
    staging follow-producer mode=wo; staging admin-copy-key; staging change-limit slot=a limit=backup; staging up-once
    staging start-pods of=a kind=plain; staging up`,
  "a scheduled rotation in the revert of a failed removal, beside a stuck Pod without a key": `minio minio
    staging add slot=a app; staging toggle-adopted-secret slot=a; staging up-once; staging start-pods of=a kind=keyless stalls
    staging set-rotation of=a days=1; staging up-once; staging wait hours=25; staging remove slot=a
    staging up-failing-step at=3 then=retry`,
  "the revert of a new name whose rollout has failed": `minio minio
    staging add slot=a app; staging up; staging change-bucket slot=a bucket=photos; staging up-failing-rollout`,
  "the switch of an adopter to another stack's bucket, and back": `minio minio
    production add slot=a bucket=photos; production add slot=b bucket=logs; production up
    staging adopt slot=a bucket=photos app; staging up; staging change-bucket slot=a bucket=logs; staging up
    staging change-bucket slot=a bucket=photos; staging up`,
  "a lost reply to the write of a setting that the store lacks, and the removal of that setting": `plain plain
    staging add-claim slot=c setting=tags; staging up-in-outage at=2 lost-reply then=edit
    staging late-alias slot=a by=name at=1 on=create`,
  "--target for the removal of an owner whose bucket another resource has adopted": `minio minio
    staging add slot=a bucket=photos delete=emptying; staging up; staging adopt slot=b bucket=photos; staging up
    staging remove slot=a; staging up-target slot=a`,
  "--target for the removal of a bucket that nothing else uses": `minio minio
    staging add slot=a delete=emptying; staging add slot=b; staging up; staging remove slot=a; staging up-target slot=a`,
  "the return from a late alias to a claim that had moved into a parent": `minio minio
    staging add-claim slot=b unprotected delete=emptying; staging up-failing-rollout; staging wrap slot=b alias
    staging late-alias slot=b by=name at=2 on=create`,
  "a class that changes to Retain, and a destroy": `minio minio
    staging add-claim slot=a delete=by-class access=rw; staging up; staging toggle-policy slot=a; staging up
    staging destroy`,
  "a class that changes to Retain in a failed update, its retry, and the removal of its claim": `minio minio
    staging add-claim slot=a delete=by-class; staging up; staging toggle-policy slot=a
    staging up-in-outage at=1 then=retry; staging remove slot=a; staging up`,
  "a class that changes to Retain while its claim moves": `minio minio
    staging add-claim slot=a delete=by-class unprotected; staging up; staging toggle-policy slot=a
    staging move-claim slot=a; staging up`,
  "the retry of an update that removes an owner and gives its adopter a new bucket": `minio minio
    staging add slot=a app delete=emptying; staging share slot=c app of=a; staging up
    staging remove slot=a; staging add slot=c app; staging up-failing-rollout retry`,
  "the removal of an owner whose adopter gets a bucket with a chosen name": `minio minio
    staging add slot=a delete=emptying; staging share slot=c of=a; staging up
    staging remove slot=a; staging add slot=c bucket=photos; staging up`,
  "a destroy after a create whose reply was lost, in a store without records": `plain plain
    staging add slot=c delete=emptying; staging up-in-outage at=1 lost-reply then=edit; staging destroy`,
  "the replacement of a lost bucket while another bucket cannot be deleted": `minio minio
    staging add-claim slot=a delete=emptying; staging add-claim slot=b; staging up; staging admin-delete slot=a
    staging toggle-policy slot=b; staging up-in-outage at=2 then=edit; staging unset slot=a; staging remove slot=b
    staging up-in-outage at=3 then=revert`,
  "an expiry that loses its filter, without protectData or a preview": `minio minio
    staging add slot=a setting=expire-tmp unprotected app; staging up
    staging set slot=a setting=expire-all; staging up skip-preview`,
  "a destroy after a rejected expiry, which leaves the expiry of a parameter in force": `minio minio
    staging add slot=a parameter=expire-prefix; staging up; staging admin-overwrite-tags slot=a
    staging set slot=a setting=expire-all; staging up-once`,
  "a claim's expiry that loses its filter while the store has other rules": `minio minio
    staging add-claim slot=a setting=expire-tmp; staging up; staging admin-configure slot=a; staging refresh
    staging set slot=a setting=expire-all; staging up refresh`,
  "a revert in which an expiry loses its filter": `minio minio
    staging add slot=a setting=expire-all; staging up; staging set slot=a setting=expire-tmp; staging up
    staging revert-update`,
  "--target for a resource that shares a bucket whose new name is skipped": `minio minio
    staging add slot=a; staging up; staging change-bucket slot=a bucket=logs
    staging share slot=c access=ro of=a; staging up-target slot=c`,
  "a move with an unchanged policy to a store without tags": `plain plain
    staging add slot=a setting=public-read bucket=photos; staging up
    staging admin-create bucket=photos configured store=second; staging move-store; staging restore-store slot=b by=trigger`,
  "a move with an unchanged policy to a store without tags, under Delete": `plain plain
    staging add slot=a setting=public-read bucket=photos delete; staging up
    staging admin-create bucket=photos configured store=second; staging move-store; staging up`,
  "an import whose update leaves a newer key waiting, and fails for another bucket": `minio minio
    staging add slot=a app; staging add slot=b delete; staging up; staging up-replace slot=a
    staging wrap slot=b; staging import-state age=1`,
  "a new bucket name and an import, whose retry deletes the old bucket after its Pods have left": `minio minio
    staging add slot=a unprotected app delete=emptying; staging set-rotation of=a wait=0; staging up-once
    staging start-pods of=a kind=annotated; staging up-replace slot=a
    staging change-bucket slot=a bucket=photos; staging import-state age=1`,
  "the import of a state whose deleted bucket the administrator has created again": `minio minio
    staging add slot=a app bucket=photos delete=emptying; staging up; staging remove slot=a
    staging up-failing-rollout; staging admin-create bucket=photos; staging import-state age=1
    staging destroy`,
  "the removal of a component with an unconfirmed grant for a lost bucket": `minio minio
    staging add slot=a app; staging up; staging admin-delete slot=a; staging rotate slot=a
    staging up-in-outage at=1 lost-reply then=revert; staging remove slot=a; staging up-failing-rollout`,
  "a rebuild that drops settings, and whose class has gained an expiry": `minio minio
    staging add slot=a app setting=public-read; staging add-claim slot=b setting=expire-all; staging up
    staging rebuild drops class=expires fault=kill at=2`,
  "a rebuild whose first return to the data loses its reply": `minio minio
    staging add slot=a app; staging add slot=b bucket=photos access=rw; staging up
    staging rebuild fault=lost-reply at=1; staging rebuild fault=kill at=1`,
  "the revert of a claim's removal": `minio minio
    staging add slot=b; staging add-claim slot=a access=rw; staging up
    staging remove slot=a; staging remove slot=b; staging up-failing-step at=2 of=bucket on=delete then=revert`,
  "a failed destroy that applies a claim's alias, and a destroy without the program": `minio minio
    staging add-claim slot=b; staging toggle-policy slot=b; staging up-twice; staging wrap slot=b alias
    staging destroy run-program; staging destroy`,
  "the import of an unfinished move, whose update retains the old bucket and then stops": `minio minio
    staging declare-drivers; staging add slot=a unprotected app delete; staging up-once
    staging start-pods of=a kind=sidecar; staging change-driver slot=a to=next
    staging up-without-store store=first; staging change-driver slot=a to=next copy
    staging import-state age=1`,
  "the revert of a failed --replace that also moved the access": `minio minio
    staging declare-drivers; staging add slot=a app; staging up-once; staging start-pods of=a kind=annotated
    staging set-rotation of=a wait=0; staging change-driver slot=a to=next
    staging up-replace slot=a role=main`,
  "a move to a store without the bucket that a second resource adopts": `minio minio
    staging add slot=a; staging share slot=b of=a; staging up; staging move-store; staging up-accepting-store`,
  "a move after the loss of a bucket that a second resource adopts": `minio minio
    staging add slot=a; staging share slot=b of=a; staging up; staging admin-delete slot=a
    staging move-store; staging up-accepting-store`,
  "a new additional bucket that the store has lost": `minio minio
    staging add slot=a; staging add slot=b access=rw; staging up; staging admin-delete slot=a
    staging also-read slot=b of=a; staging up`,
  "a rotation of a key whose additional bucket the store has lost": `minio minio
    staging add slot=a; staging add slot=b access=rw; staging also-read slot=b of=a; staging up
    staging admin-delete slot=a; staging rotate slot=b; staging up`,
  "a policy for an adopted bucket that lacks the Deny statement of the bucket's owner": `plain plain
    staging add slot=a setting=deny-delete bucket=photos; staging up
    production add slot=a bucket=photos; production adopt slot=b setting=public bucket=photos; production up`,
  "a takeover whose policy lacks a Deny statement of the bucket": `minio minio
    production admin-create bucket=photos configured
    production take-ownership slot=b setting=deny-delete bucket=photos from=owner; production up`,
  "the import of an older state of a renamed AppBucket, while Pods hold the newer key": `minio minio
    staging add slot=a app; staging up-once; staging start-pods of=a kind=plain; staging rename slot=a alias
    staging toggle-restart of=a; staging change-trigger of=a; staging up-failing-step at=2 then=retry
    staging import-state age=1; staging import-state age=1`,
  "the import of a state from before a claim's access was added, under its Pods": `minio minio
    staging add-claim slot=a access=rw; staging up-once; staging rename-access slot=a; staging up-once
    staging start-pods of=a kind=reloader; staging stall-pods; staging up-failing-rollout; staging import-state age=2`,
  "the revert of a rename without the opposite alias, while Pods hold a waiting key": `minio minio
    staging add slot=a app bucket=photos; staging set-rotation of=a overlap=24; staging up-once
    staging start-pods of=a kind=plain; staging change-trigger of=a; staging up-killed after=2; staging wait hours=25
    staging rename slot=a alias; staging up-without-pod-lists then=revert`,
  "a destroy under Pods from the first of two adoptions of their Secret": `minio minio
    staging add slot=a app; staging toggle-adopted-secret slot=a; staging up-once
    staging start-pods of=a kind=plain stalls; staging restart-pods; staging toggle-adopted-secret slot=a
    staging up-failing-step at=2 then=retry; staging toggle-adopted-secret slot=a; staging up; staging destroy`,
  "--replace of an access whose rights change too, with an overlap": `minio minio
    staging add slot=a app; staging set-rotation of=a overlap=48; staging up-once
    staging change-limit slot=a limit=backup; staging up-replace slot=a role=main`,
  "the repair of a key whose class has been edited since its grant": `minio minio
    staging add slot=b access=wo class delete; staging up; staging remove slot=b
    staging up-in-outage at=1 then=retry; staging change-limit slot=b limit=backup; staging import-state age=1`,
  "a rename whose rollout fails, and then a change of Driver": `minio minio
    staging declare-drivers; staging add slot=a unprotected app; staging up-once
    staging start-pods of=a kind=recreate; staging rename slot=a alias; staging up-failing-rollout
    staging change-driver slot=a to=next; staging up-once`,
  "a destroy under Pods that use the name between two changes of secretName": `minio minio
    staging add slot=a app; staging toggle-adopted-secret slot=a; staging up-once
    staging toggle-adopted-secret slot=a; staging up; staging start-pods of=a kind=slow-reloader
    staging toggle-adopted-secret slot=a; staging up-failing-step at=3 then=retry
    staging restart-pods; staging destroy`,
  "a rename, and then the revert of a failed move of the Secret": `minio minio
    staging add slot=a app; staging up; staging rename slot=a alias; staging up-failing-step at=3 then=revert
    staging move-secret slot=a; staging up-failing-step at=3 then=revert`,
  "failed updates that leave a revoked key in the state": `minio minio
    staging add slot=a app; staging set-rotation of=a; staging up-once
    staging start-pods of=a kind=slow-reloader stalls; staging change-mode slot=a mode=ro; staging up-failing-rollout
    staging set-rotation of=a overlap=0; staging up-failing-step at=3 then=revert
    staging repair-pods; staging change-trigger of=a; staging up-in-outage at=1 lost-reply then=revert`,
  "the import of an older state during a stuck rollout": `minio minio
    staging add slot=a app; staging toggle-restart of=a off; staging up-once; staging start-pods of=a kind=plain stalls
    staging change-trigger of=a; staging up; staging toggle-restart of=a; staging import-state age=1`,
  "the revert of a claim's failed change from a key to a role": `minio minio
    staging add-claim slot=a access=rw; staging up-failing-step at=3 then=retry
    staging use-role slot=a name=web; staging up-in-outage at=2 lost-reply then=revert`,
  "a claim's change from a role to a key, together with its Driver": `minio minio
    staging add-claim slot=a access=rw; staging use-role slot=a name=web; staging up
    staging use-role slot=a; staging up`,
  "the revert of a failed takeover of a claim's bucket": `minio minio
    staging add-claim slot=a bucket=photos delete=emptying; staging add-claim slot=b; staging up
    staging wrap slot=b; staging remove slot=a; staging take-ownership slot=a bucket=photos from=owner
    staging up-failing-step at=3 then=revert`,
  "the import of a state from before a claim was replaced, while another bucket is missing": `plain plain
    staging add-claim slot=a; staging add-claim slot=b; staging up; staging admin-delete slot=a
    staging move-claim slot=b; staging up; staging import-state age=1`,
  "the revert of a move between two stores whose buckets have the same name and are not empty": `minio minio
    staging declare-drivers; staging add slot=a unprotected bucket=photos delete; staging up-once
    staging change-driver slot=a to=next; staging up`,
  "the removal of a bucket whose copy in another store has no record, and is adopted": `minio minio
    staging add slot=a bucket=logs delete=emptying; staging up
    staging move-store copy=objects; staging readopt slot=a other-driver; staging up-accepting-store`,
  "the import of a state from before the Secret of a claim's access was replaced": `minio minio
    staging add-claim slot=a access=rw; staging up
    staging change-bucket slot=a bucket=photos; staging up; staging import-state age=1`,
  "an expiry on a claim in a store without tags": `plain plain
    staging add-claim slot=a; staging up; staging set slot=a setting=expire-tmp; staging up`,
  "an alias that is added only after the failed move to a parent": `minio minio
    staging add slot=b delete; staging up; staging wrap slot=b; staging up-in-outage at=3 then=retry
    staging wrap slot=b alias; staging up`,
  "a failed destroy that rewrites a Secret while a revoked key is still listed": `minio minio
    staging add slot=a app; staging toggle-adopted-secret slot=a; staging up-once
    staging start-pods of=a kind=reloader; staging change-limit slot=a limit=prefix; staging up
    staging start-pods of=a kind=recreate; staging destroy`,
  "--replace of a bucket whose last replacement failed": `minio minio
    staging add slot=a unprotected app; staging up-once; staging start-pods of=a kind=annotated stalls
    staging change-bucket slot=a bucket=logs; staging up; staging up-replace slot=a`,
  "two refreshes of a state from before a move to another store": `minio minio
    staging declare-drivers; staging add slot=a app; staging up-once; staging change-driver slot=a to=next
    staging up; staging change-trigger of=a; staging import-state age=1; staging up refresh`,
  "a rotation to the name of a renamed access, and the rename that the error advises": `minio minio
    staging add slot=a access=ro; staging reuse-name slot=a; staging rotate slot=a role=second; staging up-once
    staging rename-access slot=a role=second; staging up`,
  "the removal of a trigger whose failed update has already cut off a Job": `minio minio
    staging add slot=a app; staging toggle-restart of=a; staging up-once
    staging start-pods of=a kind=recreate stalls; staging start-pods of=a kind=job; staging change-trigger of=a
    staging up-once; staging set-rotation of=a; staging up-once; staging repair-pods; staging up`,
  "--replace of an access in the update that moves it to an adopted Secret": `minio minio
    staging add slot=a app; staging up-once; staging start-pods of=a kind=annotated
    staging toggle-adopted-secret slot=a; staging up-replace slot=a role=main`,
  "a change of rights in the update that adopts a Secret with Pods": `minio minio
    staging add slot=a app; staging toggle-adopted-secret slot=a; staging up-once
    staging start-pods of=a kind=slow-reloader; staging toggle-adopted-secret slot=a; staging up-once
    staging toggle-adopted-secret slot=a; staging change-mode slot=a mode=ro; staging up-once`,
  "--replace of an access in the update that gives it a new Secret": `minio minio
    staging add slot=a app; staging toggle-adopted-secret slot=a; staging up-once
    staging start-pods of=a kind=annotated; staging toggle-adopted-secret slot=a
    staging up-replace slot=a role=main`,
  "the import of a state whose key no Pod has any more": `minio minio
    staging add slot=a app; staging up-once; staging start-pods of=a kind=slow-reloader
    staging change-limit slot=a limit=prefix; staging up-once; staging import-state age=1`,
  "a trigger under a stuck rollout whose Pods have the team's key": `minio minio
    staging add slot=a app; staging toggle-adopted-secret slot=a; staging up-once
    staging admin-edit-secret slot=a writes=key; staging start-pods of=a kind=slow-reloader stalls
    staging change-trigger of=a; staging up-once`,
  "the revert of a removal whose revoke lost its response under a stuck rollout": `minio minio
    staging add slot=a app; staging up-once; staging start-pods of=a kind=reloader stalls
    staging change-trigger of=a; staging up-once; staging remove slot=a
    staging up-in-outage at=1 lost-reply then=revert`,
  "a destroy while the store of an unconfirmed grant is down": `minio minio
    staging declare-drivers; staging add slot=a unprotected app; staging up-once
    staging start-pods of=a kind=annotated stalls; staging change-driver slot=a to=next copy
    staging up-without-store store=second; staging destroy-after-loss of=second`,
  "an unconfirmed grant for an adopted bucket that its store lacks": `minio minio
    staging declare-drivers; staging add slot=a unprotected app; staging up-once
    staging change-driver slot=a to=first copy; staging change-driver slot=a to=next
    staging up-without-store store=second; staging destroy`,
  "the revert of a move to a store that is down, for a bucket that has kept a removed name": `minio minio
    staging declare-drivers; staging add slot=a unprotected app delete; staging set-rotation of=a wait=0
    staging up-once; staging start-pods of=a kind=annotated; staging change-bucket slot=a bucket=logs; staging up
    staging change-driver slot=a to=next copy; staging up-without-store store=second`,
  "the adoption of a bucket with a policy that lacks its Deny statement": `minio minio
    staging add slot=a setting=deny-delete bucket=photos; staging up
    production add slot=a bucket=photos; production readopt slot=a setting=public; production up`,
  "a failed update that repeats a grant which the imported state lacks": `minio minio
    staging add slot=a app; staging add slot=b; staging up; staging wrap slot=a
    staging readopt slot=b app other-driver; staging up-failing-step at=3 then=retry
    staging adopt slot=c bucket=photos; staging import-state age=1`,
  "an update after the failed destroy of a renamed AppBucket": `minio minio
    staging add slot=a app bucket=photos delete; staging up-once; staging start-pods of=a kind=job
    staging rename slot=a alias; staging up-replace slot=a; staging destroy`,
  "a failed rename of a claim's access, its rejected revert, and the advised alias": `minio minio
    staging add-claim slot=a access=ro; staging up; staging rotate slot=a
    staging rename-access slot=a alias; staging up-in-outage at=1 then=revert`,
  "a killed create with an expiry on a store without tags": `plain plain
    staging add slot=b setting=expire-all; staging up-killed after=2`,
  "a destroy that runs a program whose change to a role was never applied": `minio minio
    staging add slot=a app; staging up; staging use-role slot=a name=jobs; staging destroy run-program`,
  "an import against the warning that the store has not recorded Retain": `minio minio
    staging add slot=a bucket=logs delete=emptying; staging add slot=b delete=emptying parameter=unversioned; staging up
    staging toggle-policy slot=b; staging wrap slot=a; staging up-in-outage at=3 then=edit
    staging remove slot=b; staging import-state age=1`,
  "an import after the update that follows an unrecorded Retain": `minio minio
    staging add slot=a delete=emptying; staging up; staging toggle-policy slot=a; staging up-in-outage at=1 then=edit
    staging up refresh; staging remove slot=a; staging import-state age=2`,
  "the revert of a return to an unprotected bucket whose store was declared gone": `minio minio
    staging declare-drivers; staging add slot=a unprotected app delete=emptying; staging up-once
    staging change-driver slot=a to=next; staging up-without-store store=first
    staging change-driver slot=a to=first; staging up-without-pod-lists then=revert`,
  "a revert in which replaceWith meets a bucket that is not empty": `minio minio
    staging add slot=a; staging add slot=b unprotected delete; staging replace-with slot=b of=a; staging up
    staging change-parameter slot=a parameter=expire-tagged; staging up`,
  "a revert in which replaceWith discards an unprotected bucket": `minio minio
    staging add slot=a; staging add slot=b unprotected delete=emptying; staging replace-with slot=b of=a; staging up
    staging change-parameter slot=a parameter=unversioned; staging up-in-outage at=2 then=revert`,
  "--replace of a claim whose bucket is not empty": `plain plain
    staging add-claim slot=a; staging toggle-policy slot=a; staging up; staging up-replace slot=a`,
  "--replace of a renamed bucket that is not empty": `minio minio
    staging add slot=a delete; staging up; staging rename slot=a alias; staging up; staging up-replace slot=a`,
  "the revert of a return to a bucket that was removed while its store was gone": `minio minio
    staging declare-drivers; staging add slot=a app delete=emptying; staging up-once
    staging remove slot=a; staging up-without-store store=first
    staging add slot=a app delete=emptying; staging up-failing-step at=2 then=revert`,
  "a rejected object lock on a store without tags, and its revert": `plain plain
    staging add slot=a; staging up; staging toggle-policy slot=a; staging lock slot=a setting=lock-for-a-day
    staging up-failing-step at=1 then=retry`,
  "a new parent for a claim whose bucket is missing": `minio minio
    staging add-claim slot=a; staging up; staging admin-delete slot=a; staging up refresh; staging wrap slot=a; staging up`,
  "replaceWith on a protected bucket, while the other bucket cannot be created again": `plain plain
    staging add slot=a bucket=photos; staging add slot=b delete; staging replace-with slot=b of=a
    staging up-failing-step at=1 on=delete then=revert; staging up-replace slot=a skip-preview`,
  "a second resource for a bucket that is missing": `minio minio
    staging add slot=a app; staging up; staging admin-delete slot=a
    staging share slot=c setting=expire-tmp app of=a; staging up`,
  "a rename with an alias of a bucket that is missing": `minio minio
    staging add slot=a; staging up; staging rename slot=a alias; staging up-failing-rollout
    staging admin-delete slot=a; staging import-state age=1`,
  "the removal of a bucket whose imported state still has emptyOnDelete": `minio minio
    staging add slot=a delete=emptying; staging up; staging unset slot=a; staging up-failing-rollout
    staging remove slot=a; staging import-state age=1`,
  "the import of a state that still has a released Secret": `minio minio
    staging add slot=a app; staging toggle-adopted-secret slot=a absent; staging up-once
    staging admin-edit-secret slot=a writes=value; staging remove slot=a; staging up-once; staging import-state age=1`,
  "the revert of a move of a bucket that has kept a removed name": `minio minio
    staging declare-drivers; staging add slot=a delete=emptying unprotected app; staging up-once
    staging change-bucket slot=a bucket=logs; staging up-in-outage at=1 lost-reply then=revert
    staging change-driver slot=a to=other; staging up-in-outage at=3 then=revert
    staging change-bucket slot=a bucket=logs; staging up-once`,
  "the revert of a new name for a bucket that has kept a removed one": `minio minio
    staging add slot=a delete=emptying unprotected app; staging up-once
    staging change-bucket slot=a bucket=logs; staging up-in-outage at=1 lost-reply then=revert
    staging change-bucket slot=a bucket=photos; staging up-in-outage at=3 then=revert
    staging change-bucket slot=a bucket=logs; staging toggle-policy slot=a; staging up-once`,
  "a refresh between a failed grant and its retry": `minio minio
    staging add slot=b app; staging up-once; staging change-mode slot=b mode=ro
    staging up-in-outage at=1 lost-reply then=edit; staging refresh; staging up refresh`,
  "the revert of the adoption of a bucket that has kept a removed name": `minio minio
    staging declare-drivers; staging add slot=a setting=notify app; staging up-once
    staging change-bucket slot=a bucket=photos; staging up-failing-step at=2 then=revert
    staging change-driver slot=a to=first copy; staging up-in-outage at=1 then=revert`,
  "a killed destroy that runs a program with a new alias": `minio minio
    staging add slot=b access=ro delete=emptying; staging up; staging rename slot=b alias
    staging destroy kill=1 run-program`,
  "the revert of a move whose failed update named the old account": `minio minio
    staging add-claim slot=a access=rw bucket=logs; staging add-claim slot=b delete=emptying; staging up
    staging change-bucket slot=a bucket=photos; staging move-store; staging up-accepting-store`,
  "the adoption of a shared bucket with a setting that its owner has too": `minio minio
    staging add slot=b setting=expire-tmp; staging up; staging share slot=c of=b; staging up
    staging readopt slot=c setting=expire-all; staging up`,
  "--replace of a lost bucket on which a second resource has a setting": `minio minio
    staging add slot=b; staging share slot=c setting=tags of=b; staging up; staging admin-delete slot=b
    staging toggle-access slot=b mode=ro; staging up`,
  "--replace of a lost bucket after the revert of a moved setting": `minio minio
    staging add slot=a delete=emptying; staging share slot=b setting=expire-by-tag of=a; staging up
    staging admin-delete slot=a; staging move-settings to=owner; staging up`,
  "--replace of a bucket that is deleted first, and whose alias has left a retained one": `minio minio
    staging add slot=a; staging add slot=b access=rw; staging up; staging replace-with slot=b of=a
    staging change-parameter slot=a parameter=expire-tagged; staging rename slot=b alias; staging up
    staging up-replace slot=b`,
  "the removal of a copied bucket that is not empty, in the update that moves its Driver": `minio minio
    staging add slot=b delete; staging up; staging move-store copy=tags; staging remove slot=b
    staging up-accepting-store`,
  "the same removal in an accepted store without tags": `plain plain
    staging add slot=a delete; staging up; staging move-store copy=objects; staging remove slot=a
    staging up-killed after=1`,
  "--replace of a copied bucket that is not empty, in a store without tags": `plain plain
    staging add slot=a unprotected delete; staging up; staging move-store copy=objects; staging up-replace slot=a`,
  "a destroy in an accepted store without tags, where another stack has a bucket of the same name": `plain plain
    staging add slot=a bucket=photos delete; staging up; production driver store=second
    production add slot=a bucket=photos delete; production up; production move-store copy=objects
    production up-accepting-store; production destroy`,
  "--replace in a store without tags, where another stack has a bucket of the same name": `plain plain
    staging add slot=a unprotected bucket=photos delete; staging up; production driver store=second
    production add slot=a bucket=photos delete; production up; staging move-store copy=objects; staging up-replace slot=a`,
  "the revert of a takeover with Delete and without protection": `minio minio
    staging add slot=b access=wo; staging up; production add slot=a bucket=photos; production up
    staging admin-delete slot=b; staging take-ownership slot=c unprotected bucket=photos from=owner delete=emptying
    staging rotate slot=b; staging up-accepting-store`,
  "a refresh in the update that renames a missing bucket": `minio minio
    staging add slot=b; staging up; staging admin-delete slot=b; staging rename slot=b alias; staging up refresh`,
  "a request for the name that another bucket has kept in a revert": `minio minio
    staging add slot=a app; staging add slot=b unprotected app; staging up-once
    staging change-bucket slot=b bucket=photos; staging up-failing-step at=1 of=access then=revert
    staging change-bucket slot=a bucket=photos; staging up-once`,
  "a revert of the program when an imported state lacks the key of a claim's Pods": `minio minio
    staging add-claim slot=a access=rw; staging up-once; staging rename-access slot=a; staging up-once
    staging start-pods of=a kind=reloader; staging stall-pods; staging up-failing-rollout
    staging restart-pods; staging import-state age=2`,
  "a failed change of the key and the Secret, under a workload that names the former Secret": `minio minio
    staging add slot=a app; staging toggle-restart of=a; staging up-once; staging start-pods of=a kind=sidecar
    staging toggle-adopted-secret slot=a; staging change-mode slot=a mode=ro; staging up-failing-rollout retry`,
  "the revert of a move whose unconfirmed grant went to a store without the bucket": `minio minio
    staging declare-drivers; staging add slot=a unprotected app; staging up-once
    staging change-driver slot=a to=first copy; staging up-once; staging change-driver slot=a to=next
    staging up-without-store store=second; staging destroy`,
  "a forced replacement of an access under Pods, in the update that renames its component": `minio minio
    staging add slot=a app; staging up-once; staging start-pods of=a kind=plain; staging rename slot=a alias
    staging up-replace slot=a role=main`,
  "a forced replacement of a renamed component's access that may revoke a held key": `minio minio
    staging add slot=a app; staging up-once; staging start-pods of=a kind=plain; staging rename slot=a alias
    staging set-rotation of=a in-use=revoke; staging up-once; staging up-replace slot=a role=main`,
  "a destroy that runs a program with another store": `minio minio
    staging add slot=a delete=emptying; staging up; staging move-store; staging destroy run-program
    staging destroy`,
  "a destroy after a failed update has stored the Driver's new address": `minio minio
    staging add slot=a access=rw delete=emptying; staging up; staging move-store copy=tags
    staging up; staging destroy run-program`,
  "the revert of a takeover whose settings were rejected": `minio minio
    staging up; production admin-create bucket=photos configured
    staging take-ownership slot=a setting=deny-delete bucket=photos from=owner delete=emptying
    staging up skip-preview`,
  "the revert of an unconfirmed role together with s3.oidc": `minio minio
    staging add slot=a app; staging up; staging use-role slot=a name=web
    staging up-in-outage at=1 lost-reply then=revert`,
  "the retry of an update that renames and replaces an unprotected bucket": `minio minio
    staging add slot=a unprotected app delete=emptying; staging up-once
    staging change-bucket slot=a bucket=logs; staging rename slot=a alias
    staging up-without-pod-lists then=retry`,
  "the return to a store whose bucket still has an expiry that the program has removed": `minio minio
    staging add slot=b setting=expire-tmp access=ro; staging up; staging move-store copy=tags
    staging unset slot=b; staging up-accepting-store; staging move-store; staging up; staging destroy`,
  "the retry of a Secret's move during a stuck rollout": `minio minio
    staging add slot=a app; staging up-once; staging start-pods of=a kind=reloader stalls
    staging change-trigger of=a; staging up; staging toggle-adopted-secret slot=a
    staging up-failing-step at=1 of=workload then=retry`,
  "a move of the store that also replaces an unprotected claim, and its revert": `minio minio
    staging add-claim slot=a unprotected bucket=photos delete=emptying; staging add-claim slot=b access=rw
    staging up; staging move-store copy=tags; staging move-claim slot=a; staging wrap slot=a alias
    staging up-failing-step at=3 of=secret then=revert`,
  "a move of the store that also replaces an unprotected bucket under the same name": `minio minio
    staging add slot=a access=rw unprotected bucket=photos delete=emptying; staging up
    staging move-store copy=tags; staging change-parameter slot=a parameter=unversioned; staging up`,
  "the revert of an explicit name, after the generated bucket has left the state": `minio minio
    staging add slot=a delete; staging add slot=b access=ro unprotected; staging up
    staging change-bucket slot=b bucket=photos; staging toggle-policy slot=b; staging remove slot=a
    staging up-twice`,
  "the failed adoption of the stack's own bucket with an expiry, and a destroy": `minio minio
    staging declare-drivers; staging add slot=a setting=expire-tmp unprotected delete=emptying
    staging up-once; staging change-driver slot=a to=first copy; staging up-in-outage at=1 then=edit
    staging destroy-after-loss of=cluster`,
  "a failed update that gives up a key in a lost store, and a destroy": `minio minio
    staging declare-drivers; staging add slot=a unprotected app bucket=photos delete=emptying; staging up-once
    staging change-driver slot=a to=next; staging up-in-outage at=1 lost-reply then=edit
    staging change-driver slot=a to=first; staging up-without-store store=first; staging destroy`,
  "a destroy that runs a program whose store has moved, with a public bucket": `minio minio
    production add slot=a setting=public app delete=emptying; production up-accepting-store
    production move-store copy=tags; production destroy run-program`,
  "a move of the store in which --replace replaces a claim": `minio minio
    staging add-claim slot=a unprotected bucket=photos delete=emptying; staging up
    staging move-store copy=tags; staging up-replace slot=a`,
  "a move of the store that also removes a bucket with Delete and emptyOnDelete": `minio minio
    staging add slot=a bucket=photos delete=emptying; staging up
    staging move-store copy=tags; staging remove slot=a; staging up; staging revert-update`,
  "the revert of a new bucket in an accepted store, which has another stack's copy of that name": `minio minio
    staging driver store=second; staging add slot=a bucket=photos delete=emptying; staging up
    production add slot=a app delete=emptying; production up; staging move-store copy=objects
    staging up-accepting-store; production move-store copy=objects; production up-accepting-store
    staging move-store; staging move-store; staging admin-delete slot=a; production move-store
    production add slot=b bucket=photos delete=emptying; production up-accepting-store`,
  "a trigger in the update that moves a Secret, while a restarted workload names the former one": `minio minio
    staging add slot=a app; staging toggle-restart of=a; staging up-once; staging start-pods of=a kind=plain
    staging toggle-adopted-secret slot=a; staging change-trigger of=a; staging up`,
  "a second import of an older state, while Pods hold the secret that the first import has set": `minio minio
    staging add slot=a app; staging set-rotation of=a days=1 overlap=24; staging up-once
    staging start-pods of=a kind=annotated; staging wait hours=25; staging up-once; staging stall-pods
    staging toggle-restart of=a; staging change-trigger of=a; staging up
    staging import-state age=1; staging import-state age=2`,
  "a takeover of a bucket whose name another resource has kept through a revert": `minio minio
    staging add slot=b unprotected delete; staging up; staging change-bucket slot=b bucket=logs; staging up
    staging take-ownership slot=a bucket=logs from=owner; staging up`,
  "a forced replacement of a claim's access that may revoke under its Pods": `minio minio
    staging add-claim slot=a access=rw; staging set-rotation of=a in-use=revoke; staging up-once
    staging start-pods of=a kind=plain; staging up-replace slot=a role=main`,
  "a failed destroy that applies an alias, and a failed revert without the opposite one": `minio minio
    staging add slot=a app; staging add slot=b; staging up; staging admin-delete slot=b
    staging share slot=c access=ro of=b; staging up-in-outage at=1 lost-reply then=retry; staging wrap slot=a
    staging up-failing-rollout; staging wrap slot=a alias; staging destroy run-program`,
  "the same destroy and revert, while Pods hold the key": `minio minio
    staging add slot=a app; staging add slot=b; staging up; staging start-pods of=a kind=plain
    staging admin-delete slot=b; staging share slot=c access=ro of=b
    staging up-in-outage at=1 lost-reply then=retry; staging wrap slot=a
    staging up-failing-rollout; staging wrap slot=a alias; staging destroy run-program`,
  "a revert that names the way back to a generated bucket name, and then stops for Pods": `minio minio
    staging add slot=a unprotected app delete=emptying; staging set-rotation of=a wait=0; staging up-once
    staging start-pods of=a kind=reloader; staging change-limit slot=a limit=prefix
    staging change-bucket slot=a bucket=photos; staging up-failing-step at=2 of=workload then=revert`,
  "a Bucket with the name that a removed claim has retained": `minio minio
    staging add-claim slot=a bucket=photos; staging up; staging remove slot=a; staging up-failing-rollout
    staging add slot=a bucket=photos; staging up`,
  "--replace of the bucket that replaceWith names, while the unprotected one is not empty": `minio minio
    staging add slot=a; staging add slot=b unprotected; staging replace-with slot=b of=a; staging toggle-policy slot=b
    staging restore-store slot=b by=trigger; staging up-replace slot=a`,
  "the loss of the bucket that replaceWith names": `minio minio
    staging add slot=a; staging add slot=b unprotected delete=emptying; staging replace-with slot=b of=a; staging up
    staging admin-delete slot=a; staging set slot=a setting=tags; staging up`,
  "the loss of a bucket that is deleted first, and that replaceWith names": `minio minio
    staging add slot=a; staging add slot=b unprotected delete=emptying; staging add slot=c unprotected delete=emptying
    staging replace-with slot=b of=a; staging replace-with slot=c of=b; staging up
    staging admin-delete slot=b; staging set slot=b setting=tags; staging up`,
  "a new replaceWith that names a lost bucket": `minio minio
    staging add slot=a; staging add slot=b unprotected delete=emptying; staging up; staging admin-delete slot=a
    staging replace-with slot=b of=a; staging set slot=a setting=tags; staging up`,
  "a switch to Retain without a preview, while replaceWith resets an unprotected bucket": `minio minio
    staging add slot=a bucket=photos delete=emptying unprotected; staging add slot=b delete=emptying unprotected
    staging replace-with slot=b of=a; staging up
    staging change-parameter slot=a parameter=unversioned; staging toggle-policy slot=b; staging up skip-preview`,
  "the import of a state from before an adopted Secret's component got a parent, and an update": `minio minio
    staging add slot=a app; staging toggle-adopted-secret slot=a; staging up; staging wrap slot=a
    staging up-replace slot=a; staging toggle-adopted-secret slot=a; staging up-failing-rollout
    staging toggle-adopted-secret slot=a; staging import-state age=2`,
  "a new claim that adopts the objects of one that an imported state lacks": `minio minio
    staging up; staging add-claim slot=b access=wo; staging wrap slot=b; staging up
    staging remove slot=b; staging add-claim slot=b access=rw; staging import-state age=1`,
  "a wrong key in existingAccount, after a change of the access's rights": `minio minio
    staging add-claim slot=a access=ro; staging up; staging change-mode slot=a mode=rw
    staging paste-wrong-key slot=a mistake=id`,
  "the retry of an update that removes a bucket's owner, and gives its adopter another bucket": `minio minio
    staging add slot=a app delete=emptying parameter=unversioned; staging share slot=c app of=a; staging up
    staging remove slot=a; staging add slot=c app; staging up-failing-rollout retry`,
  "the revert of a failed update that has deleted a renamed component's Secret": `minio minio
    staging add slot=a app; staging up; staging rename slot=a alias; staging up-failing-rollout retry
    staging readopt slot=a; staging up-in-outage at=1 then=revert`,
  "an edit of the class of a renamed access, whose first name is reused": `minio minio
    staging add slot=a access=rw class; staging reuse-name slot=a; staging change-mode slot=a mode=wo; staging up`,
  "a renamed access that rotates to the name of the access that has its first name": `minio minio
    staging add slot=a access=rw; staging reuse-name slot=a; staging rotate slot=a role=second
    staging rename-access slot=a alias; staging restore-store slot=a by=rights; staging destroy`,
  "public access that an adopter sets over another stack's Deny, beside the bucket's owner": `minio minio
    staging add slot=a bucket=photos delete=emptying; staging share slot=c of=a; staging up
    production adopt slot=b setting=deny-delete bucket=photos unprotected; production up
    staging set slot=c setting=public-read; staging up`,
  "another bucket for an account that was deleted in the store": `minio minio
    staging add slot=a; staging add slot=b access=rw; staging use-role slot=b name=web; staging up-once
    staging admin-revoke slot=b; staging also-read slot=b of=a; staging up-twice`,
  "the import of an older secret, in the update that moves to an adopted Secret": `minio minio
    staging add slot=a app delete=emptying; staging up-once; staging remove slot=a; staging up-in-outage at=2 then=revert
    staging start-pods of=a kind=slow-reloader; staging toggle-adopted-secret slot=a; staging import-state age=1`,
};

/**
 * The sequences above in which a revert, a retry or an import ends in a safe stop, with its error codes. A search
 * accepts any such stop. The tests accept only these, so that a sequence that succeeds unaided continues to do so.
 */
export const recoveryStops: Readonly<Record<string, readonly string[]>> = {
  "the import of a state from before a database joined a Secret": ["ForeignObject"],
  "the import of a state from before a failed update joined a database to a Secret": ["ForeignObject"],
  "the delete of a moved bucket whose name is the same in both stores, while the old store is down": [
    "OwnershipUnclear",
  ],
  "the revert of a rename while a stuck rollout holds a waiting key": ["OldKeyHeld"],
  "the revert of a claim's rename and new bucket name": ["ForeignObject"],
  "the return from a late alias to a claim that had moved into a parent": ["DataProtected"],
  "the import of a state from before a claim's access was added, under its Pods": ["OldKeyHeld"],
  "the revert of a rename without the opposite alias, while Pods hold a waiting key": ["OldKeyHeld"],
  "the import of a state from before the Secret of a claim's access was replaced": ["ForeignObject"],
  "the removal of a component with an unconfirmed grant for a lost bucket": ["GrantUnconfirmed"],
  "a failed destroy that applies a claim's alias, and a destroy without the program": ["ForeignObject"],
  "the import of an unfinished move, whose update retains the old bucket and then stops": ["OldKeyHeld"],
  "a rename whose rollout fails, and then a change of Driver": ["OldKeyHeld"],
  "the import of an older state during a stuck rollout": ["OldKeyHeld"],
  "a destroy while the store of an unconfirmed grant is down": ["GrantUnconfirmed"],
  "an unconfirmed grant for an adopted bucket that its store lacks": ["GrantUnconfirmed"],
  "an update after the failed destroy of a renamed AppBucket": ["NameRequired"],
  "the revert of a failed update that has deleted a renamed component's Secret": ["NameRequired"],
  "a failed rename of a claim's access, its rejected revert, and the advised alias": ["ForeignObject"],
  "the revert of a failed takeover of a claim's bucket": ["OtherOwner"],
  "the import of a state from before a claim was replaced, while another bucket is missing": [
    "UntrackedResource",
  ],
  "a late alias of a retained AppBucket and of a claim": ["DataLeftBehind"],
  "a claim's new parent in a rejected update, and its revert": ["ForeignObject"],
  "a failed second rename of an AppBucket and of a Bucket, and its revert": ["DataProtected"],
  "a failed second rename of an AppBucket with a bucketName, and its revert": ["DataProtected"],
  "a failed second rename of an AppBucketAccess, and its revert": ["DataProtected"],
  "an alias that is added only after the failed move to a parent": ["DataProtected"],
  "--replace of a renamed bucket that is not empty": ["DriverCallFailed"],
  "the removal of a bucket whose imported state still has emptyOnDelete": ["DriverCallFailed"],
  "a revert of the program when an imported state lacks the key of a claim's Pods": ["OldKeyHeld"],
  "the revert of a move whose unconfirmed grant went to a store without the bucket": ["GrantUnconfirmed"],
  "a forced replacement of an access under Pods, in the update that renames its component": ["OldKeyHeld"],
  "the revert of an unconfirmed role together with s3.oidc": ["GrantUnconfirmed"],
  "a move of the store that also replaces an unprotected claim, and its revert": ["ForeignObject"],
  "a failed update that gives up a key in a lost store, and a destroy": ["DriverCallFailed"],
  "a second import of an older state, while Pods hold the secret that the first import has set": [
    "OldKeyHeld",
  ],
  "a failed destroy that applies an alias, and a failed revert without the opposite one": [
    "GrantUnconfirmed",
  ],
  "the same destroy and revert, while Pods hold the key": ["GrantUnconfirmed", "OldKeyHeld"],
  "a new claim that adopts the objects of one that an imported state lacks": ["ForeignObject"],
  "the import of an older secret, in the update that moves to an adopted Secret": ["OldKeyHeld"],
};
