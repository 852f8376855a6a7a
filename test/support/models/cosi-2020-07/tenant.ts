import assert from "node:assert/strict";
import type { KubernetesClient } from "../../../../provider/kubernetes/client";
import type { KubernetesObject, ObjectReference } from "../../../../provider/kubernetes/object";
import { readRecord } from "../../../../provider/util/values";
import { forceDelete } from "../../kubernetes/manual-changes";
import type { Properties } from "../../lifecycle";
import { assertSucceeded, type ProgramStack, type RunOptions } from "../../program-stack";
import { kinds, specOf } from "./crds";

/**
 * A program with the request `photos`, the access `web` and their classes. Each member has arguments that override the
 * defaults, or is `null` to omit the component. A class is also omitted if no request would use it.
 */
export interface Parts {
  readonly driver?: Properties;
  readonly bucketClass?: Properties | null;
  readonly request?: Properties | null;
  readonly accessClass?: Properties;
  readonly access?: Properties | null;
  /** Statements to append. They can use `july`, `namespace`, `driver`, `bucketRequest` and `bucketAccessClass`. */
  readonly more?: string;
}

export const objectKeys = ["bucketRequest", "bucket", "bucketAccessRequest", "bucketAccess"] as const;
type ObjectKey = (typeof objectKeys)[number];

/** A stack with a program of {@link Parts}, and its objects. */
export class Tenant {
  readonly bucketName: string;
  readonly accessName: string;

  /** @param headOf Declares `namespace` and `driver`. */
  constructor(
    readonly stack: ProgramStack,
    readonly namespace: string,
    private readonly client: KubernetesClient,
    private readonly headOf: (driver: Properties) => string,
  ) {
    this.bucketName = `bucket-photos-${namespace}`;
    this.accessName = `bucketaccess-web-${namespace}`;
  }

  write({
    driver = {},
    bucketClass = {},
    request = {},
    accessClass = {},
    access = {},
    more = "",
  }: Parts): void {
    const declare = (type: string, name: string, references: string, defaults: object, args: object | null) =>
      args === null
        ? "undefined"
        : `new july.${type}("${name}", { driver, ${references} ...${JSON.stringify({ ...defaults, ...args })} })`;
    const { namespace } = this;
    const protocol = request?.["protocol"] ?? "s3";
    const needsClass = request !== null && !("bucketInstanceName" in request || "bucketClassName" in request);
    const needsAccessClass = access !== null && !("bucketAccessClassName" in access);
    const gold = { name: `gold-${namespace}`, protocol, releasePolicy: "Delete" };
    const keys = { name: `keys-${namespace}`, protocol };
    const web = { namespace, accessSecretName: "web-creds" };
    this.stack.program = `${this.headOf(driver)}
      const july = cosi.cosi20200708;
      const bucketClass = ${declare("BucketClass", "gold", "", gold, needsClass ? bucketClass : null)};
      const bucketAccessClass = ${declare("BucketAccessClass", "keys", "", keys, needsAccessClass ? accessClass : null)};
      const bucketRequest = ${declare("BucketRequest", "photos", "bucketClass,", { namespace, protocol }, request)};
      ${declare("BucketAccessRequest", "web", "bucketRequest, bucketAccessClass,", web, access)};
      ${more}`;
  }

  /** @param parts Replaces the program. @returns The warnings. */
  async up(parts?: Parts, options?: RunOptions): Promise<string> {
    if (parts !== undefined) this.write(parts);
    const result = await this.stack.up(options);
    assertSucceeded(result, "up");
    return result.warnings.join("\n");
  }

  /** @param parts Replaces the program. @returns The error. */
  async failUp(parts?: Parts): Promise<string> {
    if (parts !== undefined) this.write(parts);
    return (await this.stack.up()).message || assert.fail("up succeeded");
  }

  /** @returns The warnings. */
  async destroy(): Promise<string> {
    const result = await this.stack.destroy();
    assertSucceeded(result, "destroy");
    return result.warnings.join("\n");
  }

  /** @returns The error. */
  async failDestroy(): Promise<string> {
    return (await this.stack.destroy()).message || assert.fail("destroy succeeded");
  }

  get(key: ObjectKey): Promise<KubernetesObject | undefined> {
    return this.client.get(kinds[key], this.#reference(key));
  }

  async spec(key: ObjectKey): Promise<Properties> {
    return specOf(await this.get(key));
  }

  async status(key: ObjectKey): Promise<Properties> {
    return readRecord((await this.get(key))?.["status"]);
  }

  async phase(key: ObjectKey): Promise<unknown> {
    return (await this.status(key))["phase"];
  }

  async finalizers(key: ObjectKey): Promise<readonly string[] | undefined> {
    return (await this.get(key))?.metadata.finalizers;
  }

  async patch(key: ObjectKey, patch: object): Promise<void> {
    await this.client.patch(kinds[key], this.#reference(key), patch);
  }

  async delete(key: ObjectKey): Promise<void> {
    await this.client.delete(kinds[key], this.#reference(key));
  }

  forceDelete(key: ObjectKey): Promise<void> {
    return forceDelete(this.client, kinds[key], this.#reference(key));
  }

  #reference(key: ObjectKey): ObjectReference {
    const { namespace } = this;
    return {
      bucketRequest: { namespace, name: "photos" },
      bucket: { name: this.bucketName },
      bucketAccessRequest: { namespace, name: "web" },
      bucketAccess: { name: this.accessName },
    }[key];
  }
}
