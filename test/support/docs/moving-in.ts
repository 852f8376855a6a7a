import assert from "node:assert/strict";
import { Page } from "./page";

export const movingIn = new Page("docs/moving-in.md");

/** Replaces a text that must be present. */
export function edited(program: string, from: string | RegExp, to: string): string {
  assert.notEqual(program.replace(from, to), program, `The program lacks ${String(from)}.`);
  return program.replace(from, to);
}

/** The program before the first step of the page, and after each step that edits it. */
export function movingInPrograms(endpoint: string, clientEndpoint = endpoint) {
  const [original = "", adopted = ""] = movingIn
    .blocks("ts")
    .map((text) =>
      text
        .replace("https://minio.example.com", endpoint)
        .replace("http://minio.storage.svc:9000", clientEndpoint),
    );
  const quoted = (pattern: RegExp) => pattern.exec(movingIn.text)?.[1] ?? assert.fail(String(pattern));
  return {
    original,
    retained: edited(original, /^\}\);/m, `}, ${quoted(/Give the Secret the option `(.*?)`/)});`),
    adopted,
    rotated: edited(adopted, "adoptSecret: true,", `$& ${quoted(/Add `(.*?)` to the AppBucket/)},`),
  };
}
