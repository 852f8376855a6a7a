import { text } from "node:stream/consumers";
import * as sdk from "@aws-sdk/client-s3";
import { RULE_MEMBERS } from "../../../../provider/contracts/s3-parameters/lifecycle-document";
import type { Rule } from "./lifecycle-rules";
import { unlessUnset, unlessUnsetOrEmpty } from "./setting-refusal";

/** The lifecycle configuration of a bucket. */
export interface Lifecycle {
  readonly rules: readonly Rule[];
  /** The document that the store returned. Writing it back keeps the members that the SDK would drop. */
  readonly xml?: string;
}

/** Returns a function that gives the XML of a command's response, from which the SDK drops unknown members. */
export function keepResponseText<Input extends sdk.ServiceInputTypes, Output extends sdk.ServiceOutputTypes>(
  command: sdk.$Command<
    Input,
    Output,
    sdk.S3ClientResolvedConfig,
    sdk.ServiceInputTypes,
    sdk.ServiceOutputTypes
  >,
): () => string {
  let xml = "";
  command.middlewareStack.add(
    (next) => async (args) => {
      const result = await next(args);
      const response = result.response as { body: AsyncIterable<Uint8Array> | Uint8Array };
      xml = await text(response.body as AsyncIterable<Uint8Array>);
      response.body = Buffer.from(xml);
      return result;
    },
    { step: "deserialize", priority: "low" },
  );
  return () => xml;
}

/** Reads the rules, including the members that S3 does not define. */
export async function getLifecycle(s3: sdk.S3Client, Bucket: string): Promise<Lifecycle> {
  const get = new sdk.GetBucketLifecycleConfigurationCommand({ Bucket });
  const responseText = keepResponseText(get);
  const { Rules = [] } = (await unlessUnsetOrEmpty(s3, Bucket, () => s3.send(get))) ?? {};
  const xml = responseText();
  const elements = xml.match(/<Rule[\s>].*?<\/Rule>/gs) ?? [];
  return { rules: Rules.map((rule, index) => ({ ...rule, ...extensionsIn(elements[index] ?? "") })), xml };
}

/** Replaces all rules. An empty list removes the configuration. */
export async function putLifecycle(
  s3: sdk.S3Client,
  Bucket: string,
  { rules, xml }: Lifecycle,
): Promise<void> {
  if (rules.length === 0) {
    await unlessUnset(s3.send(new sdk.DeleteBucketLifecycleCommand({ Bucket })));
    return;
  }
  // Garage ignores a prefix outside the filter, and would expire all objects.
  const Rules = rules.map(({ Prefix, ...rule }) => ({ Filter: { Prefix }, ...rule }));
  const put = new sdk.PutBucketLifecycleConfigurationCommand({ Bucket, LifecycleConfiguration: { Rules } });
  if (xml !== undefined) {
    put.middlewareStack.add(
      (next) => (args) => next({ ...args, request: Object.assign(args.request as object, { body: xml }) }),
      // Before the length and the checksum are computed.
      { step: "build", priority: "high" },
    );
  }
  await s3.send(put);
}

/** Finds the unknown elements of a rule that have a value. Markup in text is escaped, so every `<` starts a tag. */
function extensionsIn(rule: string): Pick<Rule, "Extensions"> {
  const found = [...rule.matchAll(/<([\w:.-]+)[^>]*(?<!\/)>(?=(.*?)<\/\1>)/gs)]
    .map(([, name = "", content = ""]) => [name, content.replaceAll(/<[^>]*>/g, "").trim()] as const)
    .filter(([name, value]) => !isKnown(name) && !["", "false", "0"].includes(value));
  return found.length === 0 ? {} : { Extensions: Object.fromEntries(found) };
}

/** XML repeats an element with the singular name where JSON has a list. */
function isKnown(name: string): boolean {
  return name === "Rule" || RULE_MEMBERS.has(name) || RULE_MEMBERS.has(`${name}s`);
}
