// What cosi.v1alpha2 reports about a store besides its address. Both modes keep it in `credentials.extra`.
import type { Credentials } from "./credentials";

interface Reported {
  readonly extra?: Credentials["extra"] | undefined;
}

/** Whether the driver has asked for path-style requests. `undefined` if it has not said. */
export function reportedPathStyle({ extra = {} }: Reported): boolean | undefined {
  const style = extra["addressingStyle"];
  return style === "path" || style === "virtual" ? style === "path" : undefined;
}

/** The PEM certificates that verify the driver's endpoint. */
export function reportedAuthority({ extra = {} }: Reported): string | undefined {
  return extra["certificateAuthority"];
}
