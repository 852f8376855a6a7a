// Stores limit the number of a bucket's tags, and the ownership record must not take the place of a user's tag.
import { TAG, withoutTag, type Tags } from "../core/tags";

/** Every store allows this many tags on a bucket. It is the limit of SeaweedFS 4.18; that of S3 is 50. */
const LOWEST_TAG_LIMIT = 10;

const POLICY_PREFIX = ` ${TAG.policy}=`;

/**
 * The tags to try after a store has rejected these, or `undefined` if no tag can be spared. The origin is only a hint,
 * so it is dropped. The deletion policy can prevent a delete, so it moves to the end of the parameters instead.
 */
export function withFewerTags(tags: Tags): Tags | undefined {
  if (TAG.origin in tags) return withoutTag(tags, TAG.origin);
  const { [TAG.policy]: policy, [TAG.parameters]: parameters } = tags;
  if (policy === undefined || parameters === undefined) return undefined;
  if (Object.keys(tags).length <= LOWEST_TAG_LIMIT) return undefined;
  // A store may trim a value.
  const value = `${parameters}${POLICY_PREFIX}${policy}`.trimStart();
  return { ...withoutTag(tags, TAG.policy), [TAG.parameters]: value };
}

/** Gives the deletion policy its own tag again, if {@link withFewerTags} has moved it. */
export function withPolicyTag(tags: Tags): Tags {
  const [parameters = "", policy] = ` ${tags[TAG.parameters]}`.split(POLICY_PREFIX);
  // An earlier release can have written the tag since.
  return policy === undefined
    ? tags
    : { [TAG.policy]: policy, ...tags, [TAG.parameters]: parameters.slice(1) };
}
