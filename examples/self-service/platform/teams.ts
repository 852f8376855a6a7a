import * as k8s from "@pulumi/kubernetes";
import * as pulumi from "@pulumi/pulumi";
import { policyBinding } from "./admission-policy";
import { serveTeam } from "./driver";
import { allow, cosiGroup, rule } from "./rbac";

const read = ["get", "list", "watch"];
const manage = [...read, "create", "patch", "delete"];

// Without Pod Security, a privileged Pod or a hostPath volume could reach the driver's socket and credentials.
const podSecurity = "pod-security.kubernetes.io/enforce";

/** Declares a team's namespace, and returns its name. */
export function createNamespace(name: string): pulumi.Output<string> {
  const metadata = { name, labels: { [podSecurity]: "baseline" } };
  // Deleting the namespace would delete the team's claims.
  return new k8s.core.v1.Namespace(name, { metadata }, { retainOnDelete: true }).metadata.name;
}

/** Checks a namespace that something else manages, and returns its name. */
export function existingNamespace(name: string): pulumi.Output<string> {
  return k8s.core.v1.Namespace.get(`existing-${name}`, name).metadata.labels.apply((labels) => {
    if (["baseline", "restricted"].includes(labels[podSecurity] ?? "")) return name;
    throw new pulumi.RunError(
      `Namespace ${name} allows privileged Pods, which could read the driver's credentials. ` +
        `Give it the label ${podSecurity}=baseline.`,
    );
  });
}

/**
 * Declares the ServiceAccount `deployer`, which runs the team's stacks, limits the team's number of claims, and lets the
 * sidecar serve the team.
 */
export function addTeam(team: string, namespace: pulumi.Output<string>, maxClaims: number): void {
  const account = new k8s.core.v1.ServiceAccount(team, { metadata: { namespace, name: "deployer" } });
  const quota = new k8s.core.v1.ResourceQuota(team, {
    metadata: { namespace, name: "bucket-claims" },
    spec: { hard: { [`count/bucketclaims.${cosiGroup}`]: String(maxClaims) } },
  });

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
    { dependsOn: [policyBinding, quota, serveTeam(team, namespace)] },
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
