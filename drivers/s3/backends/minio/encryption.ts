import { createCipheriv, pbkdf2, randomBytes } from "node:crypto";
import { promisify } from "node:util";

/** The method that uses PBKDF2 and AES-256-GCM. The others need Argon2id, which Node 22 lacks. */
const METHOD = 2;
const ROUNDS = 8192;
const LAST_FRAGMENT = 0x80;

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
