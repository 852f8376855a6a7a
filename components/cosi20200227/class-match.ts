import { supports } from "../../provider/models/cosi-2020-02/class-choice";
import { caseOfClass, type BucketCase, type BucketClassCopy } from "../../provider/models/cosi-2020-02/specs";
import { bucketNameField, type ApiProtocol } from "../../provider/models/cosi-proposals/protocols";
import { requireDriverOf } from "../cosi-proposals/driver-name";
import { ProblemError, quoted } from "../kubernetes/validation";
import { duplicateKey } from "./values";

export interface ClassRequirements {
  readonly protocol: ApiProtocol;
  /** The Bucket has a driver. */
  readonly isManaged: boolean;
  /** Name of the Bucket's `driver` argument. The class validates its own driver. */
  readonly driverName: string | undefined;
}

export interface MatchedClass {
  readonly bucketClass: BucketClassCopy;
  readonly bucketCase: BucketCase;
  /** Name of an existing bucket, if the class specifies one. */
  readonly bucketId: string | undefined;
}

/** K02-028, K02-056, K02-060 to K02-063: validates the Bucket's copy of its class, not the live class. */
export function matchClass(
  bucketClass: BucketClassCopy,
  { protocol, isManaged, driverName }: ClassRequirements,
): MatchedClass {
  const { name, supportedProtocols, bucketIdentifier, parameters, provisioner } = bucketClass;
  const subject = `BucketClass ${name}`;
  const incompatible = (problem: string) => new ProblemError(problem, "IncompatibleClass");
  if (!supports(supportedProtocols, protocol)) {
    throw incompatible(
      `requestProtocol is "${protocol}", but ${subject} supports ${quoted(supportedProtocols)}. Change the protocol or the class.`,
    );
  }
  const bucketCase = caseOfClass(bucketClass);
  if (bucketCase === undefined) {
    throw incompatible(`${subject} has secretRef but no bucketIdentifier. Set both or neither.`);
  }
  if (bucketCase === "static") {
    if (!isManaged) return { bucketClass, bucketCase, bucketId: existingName(bucketClass, protocol) };
    throw incompatible(`driver is set, but ${subject} is static. Remove driver.`);
  }
  if (!isManaged) throw incompatible(`driver is missing, but ${subject} is ${bucketCase}. Set driver.`);
  if (driverName !== undefined) requireDriverOf(provisioner ?? "", driverName, subject);
  if (bucketCase === "greenfield") return { bucketClass, bucketCase, bucketId: undefined };
  const bucketId = existingName(bucketClass, protocol);
  if (bucketId === undefined) {
    throw incompatible(
      `bucketIdentifier of ${subject} has no ${bucketNameField(protocol)}. Add it to use requestProtocol "${protocol}".`,
    );
  }
  const both = duplicateKey(bucketIdentifier ?? {}, parameters, [protocol]);
  if (both === undefined) return { bucketClass, bucketCase, bucketId };
  throw incompatible(
    `bucketIdentifier and parameters of ${subject} both have ${JSON.stringify(both)}. Remove one of them to use requestProtocol "${protocol}".`,
  );
}

function existingName({ bucketIdentifier }: BucketClassCopy, protocol: ApiProtocol): string | undefined {
  const name = bucketIdentifier?.[bucketNameField(protocol)];
  return name === "" ? undefined : name;
}
