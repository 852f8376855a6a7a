import type { Check } from "./check";
import { accessIdempotencyChecks } from "./checks/access-idempotency";
import { bucketIdempotencyChecks } from "./checks/bucket-idempotency";
import { collisionChecks } from "./checks/collisions";
import { concurrencyChecks } from "./checks/concurrency";
import { credentialChecks } from "./checks/credentials";
import { deploymentStatusChecks } from "./checks/deployment-status";
import { errorChecks } from "./checks/errors";
import { fieldChecks } from "./checks/fields";
import { limitChecks } from "./checks/limits";
import { manualChecks } from "./checks/manual";
import { parameterChecks } from "./checks/parameters";
import { processChecks } from "./checks/process";
import { removalChecks } from "./checks/removal";
import { separationChecks } from "./checks/separation";
import { socketChecks } from "./checks/socket";
import { wireChecks } from "./checks/wire";
import { cosiRequirements } from "./requirements/cosi-v1alpha1";
import { deploymentRequirements } from "./requirements/deployment-v1alpha1";
import type { Requirement, Specification } from "./requirements/requirement";

/** All checks. A requirement can have several. */
export const checks: readonly Check[] = [
  ...wireChecks,
  ...bucketIdempotencyChecks,
  ...accessIdempotencyChecks,
  ...removalChecks,
  ...parameterChecks,
  ...concurrencyChecks,
  ...limitChecks,
  ...fieldChecks,
  ...errorChecks,
  ...credentialChecks,
  ...separationChecks,
  ...deploymentStatusChecks,
  ...socketChecks,
  ...processChecks,
  ...collisionChecks,
  ...manualChecks,
];

export const requirements: Readonly<Record<Specification, readonly Requirement[]>> = {
  cosi: cosiRequirements,
  deployment: deploymentRequirements,
};
