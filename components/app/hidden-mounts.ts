// The default CA folder of a login depends only on the name of its database, so two logins can have the same one.
import type * as pulumi from "@pulumi/pulumi";
import { caKey } from "../../provider/contracts/credentials/postgres";
import { resolveInput } from "../../provider/pulumi/derive";
import { isDefaultCaFolder, type DatabaseKeys } from "../secrets/database-keys";
import type { NamedComponent } from "../kubernetes/custom-resource";

interface Mount {
  readonly mountPath: string;
}

interface Login {
  readonly label: string;
  readonly keys: pulumi.Output<DatabaseKeys>;
}

const logins = new WeakMap<object, Login>();

/** Records the Secret of a database's login for {@link hiddenMountProblem}. */
export function describeLoginCa({ component, logicalName }: NamedComponent, keys: Login["keys"]): void {
  logins.set(component, { label: `${component.constructor.name} ${logicalName}`, keys });
}

/** Kubernetes rejects a repeated path. Any other repetition is left to it, because dropping one would hide its files. */
export function withOneCaFolder<Each extends Mount>(lists: Each[][]): Each[] {
  const keyOf = (mount: Each) => (isDefaultCaFolder(mount.mountPath) ? mount.mountPath : mount);
  return [...new Map(lists.flat().map((mount) => [keyOf(mount), mount])).values()];
}

/** Describes a login whose CA is not in the mount that {@link withOneCaFolder} keeps. An unknown CA is no problem yet. */
export async function hiddenMountProblem(
  components: readonly { readonly volumeMounts?: pulumi.Input<Mount[]> }[],
): Promise<string | undefined> {
  const mounted = (await Promise.all(components.map(mountedCa))).flat();
  for (const { label, folder, certificates } of mounted) {
    const kept = mounted.findLast((other) => other.folder === folder);
    if (kept?.certificates === undefined || certificates === undefined) continue;
    if (certificates.every((each) => kept.certificates?.includes(each))) continue;
    return (
      `${label} and ${kept.label} mount different certificate authorities at the same path, because their databases ` +
      `have the same name. The container would get only that of ${kept.label}. Set secretMountPath on one of them, ` +
      'such as "/etc/other-database".'
    );
  }
  return undefined;
}

async function mountedCa(component: Parameters<typeof hiddenMountProblem>[0][number]) {
  const login = logins.get(component);
  if (login === undefined) return [];
  const { value: mounts = [] } = await resolveInput(component.volumeMounts);
  const { value: keys } = await resolveInput(login.keys);
  const certificates = keys?.data[caKey]?.replace(/\s/g, "").match(/BEGINCERTIFICATE-+[^-]+/g) ?? undefined;
  return mounts
    .filter(({ mountPath }) => isDefaultCaFolder(mountPath))
    .map(({ mountPath: folder }) => ({ label: login.label, folder, certificates }));
}
