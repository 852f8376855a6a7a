import type { AdminApi, AdminRequest } from "../admin-api";

/** MinIO's admin API. Recent servers accept only version 4, and the open-source releases only version 3. */
export class MinioApi {
  #version: "v3" | "v4" = "v3";

  /** @param translate - converts the errors of a compatible server. */
  constructor(
    private readonly api: AdminApi,
    private readonly translate: (error: unknown) => unknown = (error) => error,
  ) {}

  /** Sends a request, and repeats it with the other version if the server has no such route. */
  async call(
    method: AdminRequest["method"],
    name: string,
    query: Record<string, string> = {},
    body?: string | Buffer,
    decode?: Parameters<AdminApi["call"]>[1],
  ): Promise<unknown> {
    const send = (version: string) =>
      this.api.call({ method, path: `/minio/admin/${version}/${name}`, query, body }, decode);
    const [first, other] = this.#version === "v3" ? (["v3", "v4"] as const) : (["v4", "v3"] as const);
    try {
      return await send(first);
    } catch (error) {
      if (!isUnknownRoute(error)) throw this.translate(error);
    }
    const result = await send(other);
    this.#version = other;
    return result;
  }
}

/** MinIO returns this error, with status 426, for any admin route that it does not have. */
export function isUnknownRoute(error: unknown): boolean {
  return error instanceof Error && error.name === "XMinioAdminVersionMismatch";
}
