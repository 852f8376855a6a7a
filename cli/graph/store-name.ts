import type { PlannedState } from "../review/preview";
import { driverOf } from "../review/resources";
import { hiddenOrValue, knownProperties, readable } from "../review/values";

/** The address of a resource's store, or the name of its driver if the Driver's inputs do not show one. */
export function storeName(state: PlannedState): string {
  const at = (path: string) => hiddenOrValue(knownProperties(state), `driver.${path}`);
  for (const input of ["s3", "postgres"]) {
    const [name, namespace] = ["name", "namespace"].map((key) => readable(at(`${input}.service.${key}`)));
    if (name !== undefined && namespace !== undefined) return `${name}.${namespace}.svc`;
  }
  const [host, port] = [readable(at("postgres.host")), at("postgres.port")];
  if (host !== undefined) return typeof port === "number" ? `${host}:${port}` : host;
  const region = readable(at("s3.region"));
  if (region !== undefined && (at("s3.endpoint") ?? at("s3.service")) === undefined)
    return `Amazon S3 ${region}`;
  return URL.parse(readable(at("s3.endpoint")) ?? "")?.host ?? driverOf(state);
}
