import { posix } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import type { Credentials } from "../../provider/contracts/credentials/credentials";
import { computedName } from "../../provider/contracts/fields/naming";
import { tokenFileOf } from "../../provider/resources/bucket-access/credentials/secret-data";

/** A volume of a Pod with the token of its ServiceAccount. The kubelet renews the token. */
export interface TokenVolume {
  /** Differs between Secrets, so that a Pod can have the volumes of several. */
  name: string;
  /** The token, for the store's audience. */
  projected: {
    sources: { serviceAccountToken: { audience: string; expirationSeconds: number; path: string } }[];
  };
}

/** Mounts a {@link TokenVolume} where `AWS_WEB_IDENTITY_TOKEN_FILE` points. */
export interface TokenVolumeMount {
  /** Name of the volume. */
  name: string;
  /** The folder of the token. It differs between accesses, so that a container can mount several. */
  mountPath: string;
  /** Always true. */
  readOnly: boolean;
}

/** @internal */
export interface TokenOutputs {
  readonly volumes: pulumi.Output<TokenVolume[]>;
  readonly volumeMounts: pulumi.Output<TokenVolumeMount[]>;
}

const expirationSeconds = 3600;

/**
 * What a Pod needs besides the Secret. Both lists are empty unless the credentials are a role.
 *
 * @param credentials Omitted if the access has a key. The lists are then known in every preview.
 * @internal
 */
export function tokenOutputs(
  secretName: pulumi.Output<string>,
  credentials?: pulumi.Output<Credentials>,
): TokenOutputs {
  // Each list is a new one, because a program may add to it in an `apply`.
  if (credentials === undefined) return { volumes: pulumi.output([]), volumeMounts: pulumi.output([]) };
  const identity = pulumi.unsecret(credentials.apply((known) => known.webIdentity));
  const tokens = pulumi.all([secretName, identity]).apply(([secret, known]) => {
    if (known === undefined) return [];
    const { dir: mountPath, base: path } = posix.parse(tokenFileOf(known));
    const name = computedName("", `token-${secret}`, null);
    const sources = [{ serviceAccountToken: { audience: known.audience, expirationSeconds, path } }];
    return [{ volume: { name, projected: { sources } }, mount: { name, mountPath, readOnly: true } }];
  });
  return {
    volumes: tokens.apply((all) => all.map(({ volume }) => volume)),
    volumeMounts: tokens.apply((all) => all.map(({ mount }) => mount)),
  };
}
