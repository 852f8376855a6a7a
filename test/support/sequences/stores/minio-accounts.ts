import type { AccessKey } from "../../../../tools/local/stores/administrator";

/** Sends a request to MinIO's admin API. `secret` is a body that MinIO expects encrypted. */
export type AdminCall = (
  method: string,
  route: string,
  query: Record<string, string>,
  body?: { readonly text: string } | { readonly secret: string },
) => Promise<string>;

/** What MinIO's administrator does to the driver's accounts. Each is a user and a policy of one name. */
export class MinioAccounts {
  constructor(private readonly call: AdminCall) {}

  async setSecret({ accessKeyId: accessKey, secretAccessKey: secretKey }: AccessKey): Promise<void> {
    await this.call(
      "PUT",
      "add-user",
      { accessKey },
      { secret: JSON.stringify({ secretKey, status: "enabled" }) },
    );
  }

  async setStatus(accessKey: string, status: "enabled" | "disabled"): Promise<void> {
    await this.call("PUT", "set-user-status", { accessKey, status });
  }

  /** Gives the account every right to every bucket. */
  async widen(name: string): Promise<void> {
    const { Statement, ...policy } = await this.#policyOf(name);
    const everything = { Effect: "Allow", Action: ["s3:*"], Resource: ["arn:aws:s3:::*"] };
    await this.#putPolicy(name, { ...policy, Statement: [...Statement, everything] });
  }

  /** The account keeps its rights. */
  async removeRecord(name: string): Promise<void> {
    const { Statement, ...policy } = await this.#policyOf(name);
    const kept = Statement.filter((statement) => !JSON.stringify(statement).includes("cosi_record"));
    await this.#putPolicy(name, { ...policy, Statement: kept });
  }

  /** @returns A function that brings the account back as it is now. */
  async backUp(key: AccessKey): Promise<() => Promise<void>> {
    const name = key.accessKeyId;
    const policy = await this.#policyOf(name);
    return async () => {
      await this.#putPolicy(name, policy);
      await this.setSecret(key);
      await this.call("PUT", "set-user-or-group-policy", {
        policyName: name,
        userOrGroup: name,
        isGroup: "false",
      });
    };
  }

  /** Leaves no trace of the account. */
  async erase(name: string): Promise<void> {
    await this.call("DELETE", "remove-user", { accessKey: name });
    await this.call("DELETE", "remove-canned-policy", { name });
  }

  async #policyOf(name: string): Promise<{ Statement: object[] }> {
    const reply = await this.call("GET", "info-canned-policy", { name, v: "2" });
    return (JSON.parse(reply) as { Policy: { Statement: object[] } }).Policy;
  }

  async #putPolicy(name: string, policy: object): Promise<void> {
    await this.call("PUT", "add-canned-policy", { name }, { text: JSON.stringify(policy) });
  }
}
