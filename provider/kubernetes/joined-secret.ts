/*
 * Two components can share a Secret. The one with `joinSecret` keeps its annotations below a prefix of its own. Its
 * client exchanges the two prefixes in every request and response. So all other code finds a component's annotations
 * below `pulumi-cosi/`, and those of the other component in {@link otherView}.
 */
import { isRecord, readRecord } from "../util/values";
import { secretKind, type KubernetesObject } from "./object";
import type { Transport } from "./transport";

/** This is a stored format. */
export const joinedPrefix = "joined.";

/** A backup belongs to one component, so its annotations keep their names. */
const exchanged = /^(joined\.)?pulumi-cosi\/(?!backup-of$|after-edit$)/;

/** The Secret as the other of its two components sees it. For a Secret from the API server, that is the one with `joinSecret`. */
export function otherView(secret: KubernetesObject): KubernetesObject {
  return { ...withExchangedAnnotations(secret), isJoinedView: !isJoinedView(secret) };
}

/** True for a Secret as the component with `joinSecret` sees it. */
export function isJoinedView({ isJoinedView: flag }: KubernetesObject): boolean {
  return flag === true;
}

/** The transport of a component with `joinSecret`. */
export function joinedTransport(transport: Transport): Transport {
  return {
    server: transport.server,
    ...(transport.facts && { facts: transport.facts }),
    stream: (...args) => transport.stream(...args),
    upgrade: (...args) => transport.upgrade(...args),
    async send(request) {
      if (request.about.kind !== secretKind) return transport.send(request);
      const { body, query: { fieldManager = "", ...query } = {} } = request;
      // `managedFields` then show which entries are the other component's, as long as that has no adoption record.
      const own = { query: { ...query, fieldManager: `${fieldManager}-joined` } };
      const response = await transport.send(
        isRecord(body) && fieldManager !== ""
          ? { ...request, ...own, body: withExchangedAnnotations(body) }
          : request,
      );
      return { ...withExchangedAnnotations(response), isJoinedView: true };
    },
  };
}

function withExchangedAnnotations<Body extends Readonly<Record<string, unknown>>>(body: Body): Body {
  const metadata = readRecord(body["metadata"]);
  if (!isRecord(metadata["annotations"])) return body;
  const annotations = Object.entries(metadata["annotations"]).map(([name, value]) => {
    const match = exchanged.exec(name);
    if (match === null) return [name, value] as const;
    return [match[1] === undefined ? joinedPrefix + name : name.slice(joinedPrefix.length), value] as const;
  });
  return { ...body, metadata: { ...metadata, annotations: Object.fromEntries(annotations) } };
}
