import { sha256 } from "../provider/util/values";

/** The location of every mocked bucket. The domain is reserved, so nothing can be reached there. */
export const store = { host: "s3.example.test", endpoint: "https://s3.example.test", region: "us-east-1" };

/** Stands in for the store and the cluster. Its values are the same in every test run, so snapshots are stable. */
export class FakeBackend {
  /** The bucket of each adopted object bucket claim, by the claim's UID. */
  readonly adoptedBuckets = new Map<string, string>();
  /** Details of the Bucket objects of the 2020-07 model, by name. Accesses look them up. */
  readonly proposalBuckets = new Map<string, { provisioner: string; protocol: string; bucketName: string }>();

  /** A UUID that is derived from the parts. */
  uid(...parts: unknown[]): string {
    return hex(parts).replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, "$1-$2-4$3-8$4-$5");
  }

  keyOf(account: string): { accessKeyId: string; secretKey: string } {
    return {
      accessKeyId: `MOCK${hex(["id", account]).slice(0, 16).toUpperCase()}`,
      secretKey: `mock-secret-${hex(["secret", account]).slice(0, 28)}`,
    };
  }
}

function hex(parts: unknown[]): string {
  return sha256(JSON.stringify(parts));
}
