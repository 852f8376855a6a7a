import type { S3Client } from "@aws-sdk/client-s3";

/** Stores require these in the signature. A proxy may drop or rewrite others, as Go's do with `Content-Length: 0`. */
const SIGNED = /^(host|content-type|content-md5|x-amz-.*)$/i;

interface Request {
  readonly headers: Record<string, string>;
}

/** Makes a client of the AWS SDK sign only the headers that it must. It still sends the others. */
export function signOnlyRequiredHeaders(client: { readonly middlewareStack: object }): void {
  const stack = client.middlewareStack as S3Client["middlewareStack"];
  const withheld = new WeakMap<object, Request["headers"]>();
  function withhold<Args extends object, Result>(next: (args: Args) => Result, context: object) {
    return (args: Args) => {
      const { request } = args as { request: Request };
      const entries = Object.entries(request.headers);
      const headers = Object.fromEntries(entries.filter(([name]) => SIGNED.test(name)));
      withheld.set(context, Object.fromEntries(entries.filter(([name]) => !SIGNED.test(name))));
      // A retry starts from the original request.
      return next({ ...args, request: { ...request, headers } });
    };
  }
  function restore<Args extends object, Result>(next: (args: Args) => Result, context: object) {
    return (args: Args) => {
      Object.assign((args as { request: Request }).request.headers, withheld.get(context));
      return next(args);
    };
  }
  stack.addRelativeTo(withhold, {
    name: "withholdHeaders",
    relation: "before",
    toMiddleware: "httpSigningMiddleware",
  });
  stack.addRelativeTo(restore, {
    name: "restoreHeaders",
    relation: "after",
    toMiddleware: "httpSigningMiddleware",
  });
}
