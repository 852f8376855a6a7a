import { DriverError } from "../../../common/driver-error";
import { kindOf } from "../../core/store-error";
import { list, member, members } from "../admin-api";
import type { CephApi } from "./api";

/** The attribute of a user that holds its inline policies. */
const ATTRIBUTE = "user.rgw.user-policy";

/**
 * Makes a policy the only one of a user in a tenant, through the user's metadata. Ceph 20 still enforces such policies,
 * but its IAM API rejects the `$` in the user's ID.
 */
export async function putTenantPolicy(
  api: CephApi,
  uid: string,
  name: string,
  policy: string,
): Promise<void> {
  try {
    const entry = await api.call("GET", "metadata/user", { key: uid });
    const data = Object.fromEntries(members(member(entry, "data")));
    const others = list(data["attrs"]).filter((attribute) => member(attribute, "key") !== ATTRIBUTE);
    const attrs = [...others, { key: ATTRIBUTE, val: encodeMap(name, policy).toString("base64") }];
    const body = JSON.stringify({ ...Object.fromEntries(members(entry)), data: { ...data, attrs } });
    await api.call("PUT", "metadata/user", { key: uid }, body);
  } catch (error) {
    if (kindOf(error) !== "permission-denied") throw error;
    throw new DriverError(
      "permission-denied",
      "on this Ceph version, an administrator in a tenant also needs the capability metadata=*; add it with radosgw-admin caps add",
      { cause: error },
    );
  }
}

/** The documents of the policies of a user in a tenant, by name. */
export async function tenantPolicies(api: CephApi, uid: string): Promise<Map<string, string>> {
  const attributes = list(
    member(member(await api.call("GET", "metadata/user", { key: uid }), "data"), "attrs"),
  );
  const value = member(
    attributes.find((attribute) => member(attribute, "key") === ATTRIBUTE),
    "val",
  );
  const bytes = Buffer.from(typeof value === "string" ? value : "", "base64");
  let offset = 4;
  const next = () => {
    const start = offset + 4;
    offset = start + bytes.readUInt32LE(offset);
    return bytes.toString("utf8", start, offset);
  };
  const policies = new Map<string, string>();
  while (offset < bytes.length) policies.set(next(), next());
  return policies;
}

/** Ceph's encoding of a map with one entry: the count, then each string after its length. */
function encodeMap(key: string, value: string): Buffer {
  const size = (count: number) => {
    const bytes = Buffer.alloc(4);
    bytes.writeUInt32LE(count);
    return bytes;
  };
  const strings = [key, value].map((text) => Buffer.from(text));
  return Buffer.concat([size(1), ...strings.flatMap((bytes) => [size(bytes.length), bytes])]);
}
