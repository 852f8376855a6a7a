import assert from "node:assert/strict";
import { createSecureContext } from "node:tls";
import { CertificateAuthority } from "./certificate-authority";

describe("the tests' certificate authority", () => {
  it("writes valid PEM, also if the last line is full", () => {
    const authority = new CertificateAuthority();
    // A line holds 48 bytes, so these names give the last line every length several times.
    const issued = Array.from({ length: 240 }, (_, length) => authority.issue([`a${"b".repeat(length)}`]));
    assert.ok(issued.some(({ cert }) => /^.{64}\n+-----END/m.test(cert)));
    for (const certified of issued) {
      assert.doesNotMatch(certified.cert, /\n\n/);
      assert.doesNotThrow(() => createSecureContext(certified));
    }
  });
});
