import { posix } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import type { Credentials } from "../../provider/contracts/credentials/credentials";
import { computedName } from "../../provider/contracts/fields/naming";
import { tokenFile } from "../../provider/resources/bucket-access/secret-data";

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
  /** The folder of the token. */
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
  if (credentials === undefined) return { volumes: pulumi.output([]), volumeMounts: pulumi.output([]) };
  const audience = pulumi.unsecret(credentials.apply((known) => known.webIdentity?.audience));
  const { dir: mountPath, base: path } = posix.parse(tokenFile);
  const volumes = pulumi.all([secretName, audience]).apply(([secret, known]) => {
    if (known === undefined) return [];
    const sources = [{ serviceAccountToken: { audience: known, expirationSeconds, path } }];
    return [{ name: computedName("", `token-${secret}`, null), projected: { sources } }];
  });
  return {
    volumes,
    volumeMounts: volumes.apply((all) => all.map(({ name }) => ({ name, mountPath, readOnly: true }))),
  };
}
