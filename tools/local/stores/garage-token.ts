import { argon2Sync, randomBytes } from "node:crypto";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";

/** What Garage stores for a token: its Argon2id parameters, 16 bytes of salt and 32 bytes of hash. */
const STORED_HASH = /\$argon2id\$v=19\$m=19456,t=2,p=1\$[\w+/]{22}\$[\w+/]{43}/;

/**
 * Hashes an admin token again with the lowest cost that Argon2 allows. Garage verifies the hash for every request,
 * which otherwise takes most of its CPU time, and it has no setting for the cost. If a release of Garage stores
 * tokens differently, the token keeps its hash.
 *
 * @param folder - The folder of a running node.
 * @param token - The `secretToken` of `CreateAdminToken`, which is an ID and a secret, separated by a dot.
 */
export function lowerHashCost(folder: string, token: string): void {
  const database = new DatabaseSync(join(folder, "meta", "db.sqlite"), { timeout: 60_000 });
  try {
    const table = "tree_admin_token_COLON_table";
    if (database.prepare("SELECT 1 FROM sqlite_master WHERE name = ?").get(table) === undefined) return;
    const [id = ""] = token.split(".");
    for (const { k: key = null, v: value } of database.prepare(`SELECT k, v FROM ${table}`).all()) {
      const record = value instanceof Uint8Array ? Buffer.from(value).toString("latin1") : "";
      if (!record.includes(id)) continue;
      const changed = record.replace(STORED_HASH, () => cheapHashOf(token));
      database.prepare(`UPDATE ${table} SET v = ? WHERE k = ?`).run(Buffer.from(changed, "latin1"), key);
    }
  } finally {
    database.close();
  }
}

/** The record states the length of the hash, so a longer salt makes up for the shorter parameters. */
function cheapHashOf(token: string): string {
  const salt = randomBytes(19);
  const cost = { memory: 8, passes: 1, parallelism: 1 };
  const hash = argon2Sync("argon2id", { message: token, nonce: salt, tagLength: 32, ...cost });
  const parts = [salt, hash].map((bytes) => bytes.toString("base64").replaceAll("=", ""));
  return ["", "argon2id", "v=19", "m=8,t=1,p=1", ...parts].join("$");
}
