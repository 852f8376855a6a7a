import { readPolicy } from "../../../contracts/extension/policy-document";
import { bytesOf } from "../../../contracts/extension/convert";
import { isReservedTag } from "../../../contracts/extension/fields";
import type { Settings } from "../../../contracts/extension/settings";
import type { CheckFailures } from "../../../pulumi/check-failures";
import { documentLimitProblem } from "../../../util/json-text";
import { isUnknown } from "../../../util/values";

const maxInt32 = 2 ** 31 - 1;

/** The boolean settings. They need no validation, because `true` and `false` are both valid. */
type Switch = {
  [Key in keyof Settings]-?: Settings[Key] extends boolean | undefined ? Key : never;
}[keyof Settings];

/**
 * Validates the known values of `settings`. Their types are already checked. Messages omit values, which can be secret.
 */
export function validateSettings(failures: CheckFailures, settings: Settings): void {
  const expect = <T>(
    path: string,
    value: T | undefined,
    isValid: (value: T) => boolean,
    requirement: string,
  ) => {
    failures.validate(`settings.${path}`, value ?? undefined, (known) =>
      isValid(known) ? undefined : `must ${requirement}.`,
    );
  };
  const integer = (path: string, value: number | undefined, min = 1, max = maxInt32) => {
    expect(
      path,
      value,
      (n) => Number.isInteger(n) && n >= min && n <= max,
      `be an integer from ${min} to ${max}`,
    );
  };
  const oneOf = (path: string, value: string | undefined, ...allowed: string[]) => {
    expect(path, value, (text) => allowed.includes(text), `be one of ${allowed.join(", ")}`);
  };
  const exceedsLimits = (path: string, document: string) => {
    const problem = documentLimitProblem(document);
    failures.validate(`settings.${path}`, problem, (known) => `${known}. Shorten it.`);
    return problem !== undefined;
  };
  const { lifecycleRules, corsRules, quota, tags, policy, objectLock, encryption, versioning } = settings;

  const validators: Record<Exclude<keyof Settings, Switch>, () => void> = {
    lifecycleRules() {
      if (exceedsLimits("lifecycleRules", JSON.stringify(lifecycleRules ?? []))) return;
      const ids = new Set<string>();
      for (const [path, rule] of knownItems("lifecycleRules", lifecycleRules)) {
        expect(
          `${path}.id`,
          rule.id,
          (id) => id !== "" && id.length <= 255 && !ids.has(id),
          "be unique and have 1 to 255 characters",
        );
        ids.add(rule.id);
        const periods = [
          "expirationDays",
          "noncurrentVersionExpirationDays",
          "abortIncompleteMultipartUploadDays",
        ] as const;
        for (const key of periods) integer(`${path}.${key}`, rule[key]);
        const hasAction =
          periods.some((key) => (rule[key] ?? null) !== null) || Boolean(rule.expiredObjectDeleteMarker);
        expect(path, hasAction, Boolean, "have an action, such as expirationDays");
        expect(
          `${path}.expiredObjectDeleteMarker`,
          rule.expiredObjectDeleteMarker,
          (on) => !on || !rule.expirationDays,
          "not be combined with expirationDays",
        );
        const {
          tags: filter,
          objectSizeGreaterThan: above,
          objectSizeLessThan: below,
          newerNoncurrentVersions: kept,
        } = rule;
        expect(`${path}.tags`, filter, hasValidTags, tagLengths);
        integer(`${path}.objectSizeGreaterThan`, above, 1, Number.MAX_SAFE_INTEGER);
        integer(`${path}.objectSizeLessThan`, below, 1, Number.MAX_SAFE_INTEGER);
        expect(
          `${path}.objectSizeLessThan`,
          below,
          (size) => !above || isUnknown(above) || size > above,
          "exceed objectSizeGreaterThan",
        );
        integer(`${path}.newerNoncurrentVersions`, kept, 1, 100);
        expect(
          `${path}.newerNoncurrentVersions`,
          kept,
          () => Boolean(rule.noncurrentVersionExpirationDays),
          "be combined with noncurrentVersionExpirationDays",
        );
        // Amazon S3 rejects these actions in a rule with a tag or size filter: uploads and delete markers have neither.
        for (const key of ["abortIncompleteMultipartUploadDays", "expiredObjectDeleteMarker"] as const) {
          expect(
            `${path}.${key}`,
            [rule[key], filter, above, below] as const,
            ([action]) => !action || (Object.keys(filter ?? {}).length === 0 && !above && !below),
            "not be combined with a tag or size filter. Use a separate rule",
          );
        }
      }
    },
    corsRules() {
      for (const [path, rule] of knownItems("corsRules", corsRules)) {
        for (const key of ["allowedMethods", "allowedOrigins"] as const) {
          expect(`${path}.${key}`, rule[key], (list) => list.length > 0, "not be empty");
        }
        for (const [item, method] of knownItems(`${path}.allowedMethods`, rule.allowedMethods)) {
          oneOf(item, method, "GET", "PUT", "POST", "DELETE", "HEAD");
        }
        for (const [item, origin] of knownItems(`${path}.allowedOrigins`, rule.allowedOrigins)) {
          expect(
            item,
            origin,
            (text) => /^\S*[^\s/]$/.test(text) && !/\*.*\*/.test(text),
            'be an origin without a trailing slash and with at most one "*"',
          );
        }
        integer(`${path}.maxAgeSeconds`, rule.maxAgeSeconds, 0);
      }
    },
    quota() {
      expect(
        "quota.maxSize",
        quota?.maxSize,
        (size) => bytesOf(size) > 0 && Number.isSafeInteger(bytesOf(size)),
        'be a quantity such as "10Gi", from 1 byte to below 8Pi',
      );
      integer("quota.maxObjects", quota?.maxObjects, 1, Number.MAX_SAFE_INTEGER);
    },
    tags() {
      expect(
        "tags",
        tags,
        (all) => !Object.keys(all).some(isReservedTag),
        'not use the reserved prefixes "cosi-" and "aws:"',
      );
      expect("tags", tags, hasValidTags, tagLengths);
      // S3 allows 50 tags, and the driver needs up to five of them for the bucket's ownership record.
      expect("tags", tags, (all) => Object.keys(all).length <= 45, "have at most 45 entries");
    },
    policy() {
      if (exceedsLimits("policy", policy ?? "")) return;
      expect(
        "policy",
        policy,
        (text) => text === "" || isPolicy(text),
        'be a JSON object with a "Statement"',
      );
    },
    website() {
      const { indexDocument, errorDocument } = settings.website ?? {};
      expect(
        "website.indexDocument",
        indexDocument,
        (name) => /^[^/]+$/.test(name),
        "be a file name without a slash",
      );
      expect("website.errorDocument", errorDocument, (key) => key !== "", "not be empty");
    },
    notifications() {
      for (const [path, { target, events }] of knownItems("notifications", settings.notifications)) {
        expect(
          `${path}.target`,
          target,
          (arn) => /^arn:[\w-]+:(sqs|sns|lambda):[^:]*:[^:]*:\S+$/.test(arn),
          'be the ARN of a queue, topic or function, such as "arn:minio:sqs::primary:webhook"',
        );
        expect(`${path}.events`, events, (list) => list.length > 0, "not be empty");
        for (const [item, event] of knownItems(`${path}.events`, events))
          expect(
            item,
            event,
            (name) => /^s3(:\w+)+(:\*)?$/.test(name),
            'be an event such as "s3:ObjectCreated:*"',
          );
      }
    },
    objectLock() {
      oneOf("objectLock.mode", objectLock?.mode, "GOVERNANCE", "COMPLIANCE");
      integer("objectLock.days", objectLock?.days, 1, 36_500);
      expect(
        "objectLock",
        objectLock,
        ({ mode, days }) => !mode === !days,
        "have both mode and days, or neither",
      );
      expect("objectLock", objectLock, () => versioning !== false, "not be combined with versioning: false");
    },
    encryption() {
      oneOf("encryption.algorithm", encryption?.algorithm, "AES256", "aws:kms");
      expect(
        "encryption.kmsKeyId",
        encryption?.kmsKeyId,
        () => encryption?.algorithm !== "AES256",
        'be used with the algorithm "aws:kms"',
      );
    },
  };
  for (const validate of Object.values(validators)) validate();
}

const tagLengths = "have keys of 1 to 128 characters and values of at most 256";

function hasValidTags(tags: Readonly<Record<string, string>>): boolean {
  return Object.entries(tags).every(([key, value]) => key !== "" && key.length <= 128 && value.length <= 256);
}

function knownItems<T>(path: string, list: readonly T[] | undefined): (readonly [string, T])[] {
  if (isUnknown(list)) return [];
  return (list ?? [])
    .map((item, index) => [`${path}[${index}]`, item] as const)
    .filter(([, item]) => !isUnknown(item));
}

function isPolicy(text: string): boolean {
  return "Statement" in (readPolicy(text).document ?? {});
}
