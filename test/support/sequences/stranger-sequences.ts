/**
 * Sequences in which a stack's bucket has no ownership record. The invariants show that a stranger's bucket gets nothing.
 * `updates` says which of the updates after the first one stop with `RecordMissing`, so it also shows that the routine
 * of the stack goes on. It includes the revert that follows a stop, unless the stop has changed nothing.
 */
export const strangerSequences: Readonly<Record<string, { steps: string; updates: string }>> = {
  "stop a new access and a wider key, and let a rotation and a narrower key pass": {
    steps: `staging add slot=a app; staging up; staging admin-recreate slot=a
      staging toggle-access slot=a role=second mode=ro; staging up; staging rotate slot=a; staging up
      staging change-mode slot=a mode=ro; staging up; staging change-mode slot=a mode=rw; staging up`,
    updates: "stops passes passes passes stops passes",
  },
  "let a claim's access rotate, but not with wider rights": {
    steps: `staging add-claim slot=a access=ro; staging up; staging admin-recreate slot=a; staging rotate slot=a; staging up
      staging change-mode slot=a mode=rw; staging rotate slot=a; staging up`,
    updates: "passes stops passes",
  },
  "let --replace of a claim's access pass, because it checks the old key before the revoke": {
    steps: `staging add-claim slot=a access=ro; staging up; staging admin-recreate slot=a
      staging up-replace slot=a role=main`,
    updates: "passes",
  },
  "stop --replace of a claim's rotated access before it revokes the old key": {
    steps: `staging add-claim slot=a access=ro; staging up; staging rotate slot=a; staging up
      staging admin-overwrite-tags slot=a; staging up-replace slot=a role=main`,
    updates: "passes stops stops",
  },
  "stop the import of a state from before a claim's access was added, before it revokes the key": {
    steps: `staging add-claim slot=a; staging up; staging toggle-access slot=a mode=ro; staging up
      staging admin-recreate slot=a; staging import-state age=1`,
    updates: "passes stops stops passes",
  },
  "stop an existing key from getting a stranger's bucket as an additional one": {
    steps: `staging add slot=a; staging add slot=b access=rw; staging up; staging admin-recreate slot=a
      staging also-read slot=b of=a; staging up; staging rotate slot=b; staging up`,
    updates: "stops passes passes",
  },
  "stop the reissue of a deleted key": {
    steps: `staging add slot=a access=rw; staging up; staging admin-recreate slot=a; staging admin-revoke slot=a
      staging up refresh`,
    updates: "stops stops",
  },
  "stop a refresh from writing the stack's expiry to a stranger's bucket": {
    steps:
      "staging add slot=a setting=expire-all; staging up; staging admin-recreate slot=a; staging up refresh",
    updates: "stops stops",
  },
  "stop a refresh from making a stranger's bucket public": {
    steps: `staging add slot=a setting=public-read; staging up; staging admin-recreate slot=a configured
      staging up refresh`,
    updates: "stops stops",
  },
  "stop a notification and a policy": {
    steps: `staging add slot=a; staging up; staging admin-recreate slot=a
      staging set slot=a setting=notify; staging up; staging set slot=a setting=deny-delete; staging up`,
    updates: "stops passes stops passes",
  },
  "let a stack whose tags were overwritten keep and remove its expiry and its public access": {
    steps: `staging add slot=a setting=expire-all; staging set slot=a setting=public-read; staging up
      staging admin-overwrite-tags slot=a; staging up refresh; staging unset slot=a; staging unset slot=a; staging up`,
    updates: "passes passes",
  },
  "ask only once for a confirmation": {
    steps: `staging add slot=a app; staging up; staging admin-overwrite-tags slot=a; staging up-confirming slot=a
      staging set slot=a setting=expire-tmp; staging toggle-access slot=a role=second mode=rw; staging up refresh`,
    updates: "passes passes",
  },
  "ask again after a refresh has missed the confirmed bucket": {
    steps: `staging add slot=a bucket=photos; staging up; staging admin-overwrite-tags slot=a; staging up-confirming slot=a
      staging admin-delete slot=a; staging refresh; staging admin-create bucket=photos
      staging toggle-access slot=a mode=rw; staging up refresh`,
    updates: "passes stops passes",
  },
  "ask again after the import of a state from before the confirmation": {
    steps: `staging add slot=a; staging up; staging admin-overwrite-tags slot=a; staging up-confirming slot=a
      staging toggle-access slot=a mode=rw; staging import-state age=1`,
    updates: "passes stops stops",
  },
  "ignore the confirmation of a bucket that still has its record": {
    steps: `staging add slot=a; staging up; staging up-confirming slot=a; staging admin-recreate slot=a
      staging toggle-access slot=a mode=rw; staging up`,
    updates: "passes stops",
  },
  "retain a Delete bucket on its removal, and name its expiry": {
    steps: `staging add slot=a setting=expire-all delete=emptying access=rw; staging add slot=b; staging up
      staging admin-overwrite-tags slot=a; staging remove slot=a; staging up`,
    updates: "passes",
  },
  "retain a stranger's bucket when a Delete claim is removed": {
    steps: `staging add-claim slot=a delete=emptying access=rw; staging add slot=b; staging up
      staging admin-recreate slot=a configured; staging remove slot=a; staging up`,
    updates: "passes",
  },
  "retain a Delete bucket whose replacement creates first": {
    steps: `staging add slot=a delete=emptying unprotected app; staging up; staging admin-recreate slot=a
      staging change-bucket slot=a bucket=photos; staging up`,
    updates: "passes",
  },
  "stop a changed parameter from deleting the stack's own bucket first": {
    steps: `staging add slot=a bucket=photos delete=emptying unprotected access=rw; staging up
      staging admin-overwrite-tags slot=a; staging change-parameter slot=a parameter=unversioned; staging up`,
    updates: "stops stops",
  },
  "stop --replace of a claim from deleting a stranger's bucket first": {
    steps: `staging add-claim slot=a delete=emptying access=rw; staging up; staging admin-recreate slot=a
      staging up-replace slot=a`,
    updates: "stops stops",
  },
  "stop replaceWith from deleting a stranger's bucket first": {
    steps: `staging add slot=a bucket=photos delete=emptying unprotected; staging add slot=b delete=emptying unprotected
      staging replace-with slot=b of=a; staging up; staging admin-recreate slot=b
      staging change-parameter slot=a parameter=unversioned; staging up`,
    updates: "stops",
  },
  "stop the move of a Delete claim": {
    steps: `staging add-claim slot=a delete=emptying unprotected; staging up; staging admin-overwrite-tags slot=a
      staging move-claim slot=a; staging up`,
    updates: "stops passes",
  },
  "stop --replace of a retained claim from writing its expiry to a stranger's bucket": {
    steps: `staging add-claim slot=a setting=expire-all; staging up; staging admin-recreate slot=a
      staging up-replace slot=a`,
    updates: "stops stops",
  },
  "stop --replace of a retained claim from granting a key for a stranger's bucket": {
    steps: `staging add-claim slot=a access=rw; staging up; staging admin-recreate slot=a; staging up-replace slot=a`,
    updates: "stops stops",
  },
  "let --replace of a confirmed claim pass, and keep the confirmation": {
    steps: `staging add-claim slot=a access=ro; staging up; staging admin-overwrite-tags slot=a; staging up-confirming slot=a
      staging up-replace slot=a; staging toggle-access slot=a role=second mode=rw; staging up`,
    updates: "passes passes passes",
  },
  "let --replace of a renamed claim keep the settings of a bucket whose tags were overwritten": {
    steps: `staging add-claim slot=a setting=expire-all delete=emptying unprotected; staging up
      staging admin-overwrite-tags slot=a; staging rename slot=a alias; staging up-replace slot=a`,
    updates: "passes",
  },
  "skip emptyOnDelete in the update that confirms the bucket, and in later ones": {
    steps: `staging add slot=a setting=expire-all delete=emptying; staging up; staging admin-recreate slot=a
      staging up-confirming slot=a refresh; staging set slot=a setting=tags; staging up`,
    updates: "passes passes",
  },
};
