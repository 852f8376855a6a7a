import { readRecord, readString } from "../util/values";

/** The property `__provider` of a dynamic resource. @param file The provider's path below `provider/` in `exports`. */
export function providerSource(file: string): string {
  return `exports.handler = () => require("pulumi-cosi/provider/${file}").provider;`;
}

/** The path that {@link providerSource} has put into a resource's properties. */
export function providerFileOf(properties: unknown): string | undefined {
  return /"pulumi-cosi\/provider\/([\w/-]+)"/.exec(readString(readRecord(properties)["__provider"]))?.[1];
}
