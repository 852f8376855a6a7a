import { argon2Sync, createCipheriv, createDecipheriv, pbkdf2, randomBytes } from "node:crypto";
import { promisify } from "node:util";

/** The method that uses PBKDF2 and AES-256-GCM. The others use Argon2id, which is slow by design. */
const METHOD = 2;
const ROUNDS = 8192;
const LAST_FRAGMENT = 0x80;
/** The method that uses Argon2id and ChaCha20-Poly1305. MinIO selects it on processors without AES instructions. */
const CHACHA_METHOD = 1;
/** Each derivation takes 64 MiB. It runs synchronously, because several at once would exceed the driver's memory. */
const ARGON2 = { passes: 1, memory: 65_536, parallelism: 4, tagLength: 32 };
const FRAGMENT_BYTES = 16_384;
const TAG_BYTES = 16;
/** The salt, the method and the nonce. */
const HEADER_BYTES = 41;

/**
 * Encrypts a short request body for MinIO's admin API, as a single fragment.
 *
 * @param password - the secret key that signs the request.
 */
export async function encryptBody(password: string, body: string): Promise<Buffer> {
  const salt = randomBytes(32);
  const nonce = randomBytes(8);
  const key = await promisify(pbkdf2)(password, salt, ROUNDS, 32, "sha256");
  const seal = (counter: number, message: string, associatedData: Buffer) => {
    const cipher = createCipheriv("aes-256-gcm", key, Buffer.of(...nonce, counter, 0, 0, 0));
    cipher.setAAD(associatedData);
    return Buffer.concat([cipher.update(message, "utf8"), cipher.final(), cipher.getAuthTag()]);
  };
  const streamTag = seal(0, "", Buffer.alloc(0));
  return Buffer.concat([
    salt,
    Buffer.of(METHOD),
    nonce,
    seal(1, body, Buffer.of(LAST_FRAGMENT, ...streamTag)),
  ]);
}

/** The length of the text in an encrypted response that has one fragment. */
export function plainLength(body: Buffer): number {
  return body.length - HEADER_BYTES - TAG_BYTES;
}

/**
 * Decrypts a response of MinIO's admin API.
 *
 * @param password - the secret key that signed the request.
 */
export async function decryptBody(password: string, body: Buffer): Promise<string> {
  const [salt, method, nonce, sealed] = [
    body.subarray(0, 32),
    body[32],
    body.subarray(33, HEADER_BYTES),
    body.subarray(HEADER_BYTES),
  ];
  const key =
    method === METHOD
      ? await promisify(pbkdf2)(password, salt, ROUNDS, 32, "sha256")
      : argon2Sync("argon2id", { message: password, nonce: salt, ...ARGON2 });
  // Both ciphers have the same interface.
  const algorithm = (method === CHACHA_METHOD ? "chacha20-poly1305" : "aes-256-gcm") as "aes-256-gcm";
  const iv = (counter: number) => {
    const bytes = Buffer.of(...nonce, 0, 0, 0, 0);
    bytes.writeUInt32LE(counter, nonce.length);
    return bytes;
  };
  const stream = createCipheriv(algorithm, key, iv(0));
  stream.final();
  const streamTag = stream.getAuthTag();
  const size = FRAGMENT_BYTES + TAG_BYTES;
  const parts: Buffer[] = [];
  for (let start = 0; start < sealed.length; start += size) {
    const fragment = sealed.subarray(start, start + size);
    const decipher = createDecipheriv(algorithm, key, iv(start / size + 1));
    decipher.setAAD(Buffer.of(start + size < sealed.length ? 0 : LAST_FRAGMENT, ...streamTag));
    decipher.setAuthTag(fragment.subarray(-TAG_BYTES));
    parts.push(decipher.update(fragment.subarray(0, -TAG_BYTES)), decipher.final());
  }
  return Buffer.concat(parts).toString();
}
