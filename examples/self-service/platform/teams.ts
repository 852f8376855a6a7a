import * as k8s from "@pulumi/kubernetes";
import { policyBinding } from "./admission-policy";
import { serveTeam } from "./driver";
import { allow, cosiGroup, rule } from "./rbac";

const read = ["get", "list", "watch"];
const manage = [...read, "create", "patch", "delete"];

/** Declares the team's namespace, with the ServiceAccount `deployer` that runs the team's stacks. */
export function addTeam(team: string): void {
  const namespace = new k8s.core.v1.Namespace(
    team,
    // A privileged Pod or a hostPath volume could reach the driver's socket and credentials.
    { metadata: { name: team, labels: { "pod-security.kubernetes.io/enforce": "baseline" } } },
    // Deleting the namespace would delete the team's claims.
    { retainOnDelete: true },
  ).metadata.name;
  const account = new k8s.core.v1.ServiceAccount(team, { metadata: { namespace, name: "deployer" } });

  // Add no rights on */status or objectbucket.io. Each lets a team name another team's bucket despite the policy.
  const rules = [
    rule(cosiGroup, ["bucketclaims", "bucketaccesses"], manage),
    rule("", ["secrets"], manage),
    rule("apps", ["deployments"], manage),
    // To follow a rollout, and to find the workloads that use a key.
    rule("", ["pods", "pods/log", "events", "persistentvolumeclaims"], read),
    rule("apps", ["replicasets", "statefulsets", "daemonsets"], read),
    rule("batch", ["cronjobs"], read),
  ];
  allow(
    `deployer-${team}`,
    { account, namespace, rules },
    { dependsOn: [policyBinding, serveTeam(team, namespace)] },
  );

  // To check deletion policies, classes and the cluster's identity.
  allow(`cosi-reader-${team}`, {
    account,
    rules: [
      rule(cosiGroup, ["buckets", "bucketclasses", "bucketaccessclasses"], read),
      { ...rule("", ["namespaces"], ["get"]), resourceNames: ["kube-system"] },
    ],
  });
  // The sidecar reports here why it could not create or delete a bucket.
  allow(`cosi-events-${team}`, { account, namespace: "default", rules: [rule("", ["events"], ["list"])] });
}
