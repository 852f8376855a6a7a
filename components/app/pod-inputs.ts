import * as pulumi from "@pulumi/pulumi";
import { ProgramError } from "../../provider/pulumi/program-error";
import { withCode } from "../../provider/util/errors";
import { isRecord } from "../../provider/util/values";
import { isDefaultCaFolder } from "../secrets/database-keys";
import type { TokenVolume, TokenVolumeMount } from "../secrets/token-volume";
import type { AppComponent, CaVolume, CaVolumeMount } from "./app-workload";

/** Options of {@link podInputs}. */
export interface PodInputsOptions {
  /**
   * Your own annotations of the Pod template.
   *
   * @default none
   */
  annotations?: pulumi.Input<Record<string, pulumi.Input<string>>>;
}

/** The result of {@link podInputs}. */
export interface PodInputs {
  /** For the `envFrom` of a container. If several Secrets have a variable, the last one sets it. */
  readonly envFrom: pulumi.Output<{ secretRef: { name: string } }[]>;
  /** For the annotations of a Pod template. They change with any of the Secrets, which restarts the Pods. */
  readonly podAnnotations: pulumi.Output<Record<string, string>>;
  /** For the `volumes` of a Pod. */
  readonly volumes: pulumi.Output<(TokenVolume | CaVolume)[]>;
  /** For the `volumeMounts` of a container. */
  readonly volumeMounts: pulumi.Output<(TokenVolumeMount | CaVolumeMount)[]>;
}

/**
 * Merges the outputs of several components for one Pod template. Spreading outputs, as in
 * `{ ...photos.podAnnotations, ...orders.podAnnotations }`, compiles but keeps only the last.
 *
 * @example
 * ```ts
 * const { envFrom, podAnnotations } = cosi.podInputs([photos, orders], { annotations: { team: "shop" } });
 * ```
 */
export function podInputs(components: readonly AppComponent[], options: PodInputsOptions = {}): PodInputs {
  const problem = componentsProblem(components) ?? optionsProblem(options);
  if (problem !== undefined) throw new ProgramError(withCode("InvalidArgument", `podInputs: ${problem}`));
  // Kubernetes rejects a repeated volume.
  const sources: (AppComponent & Partial<PodInputs>)[] = [...new Set(components)];
  const annotations = [pulumi.output(options.annotations), ...sources.map((source) => source.podAnnotations)];
  return {
    envFrom: pulumi.all(sources.map(({ envFrom }) => envFrom)).apply(flatten),
    podAnnotations: pulumi
      .all(annotations)
      .apply((maps) => Object.fromEntries(maps.flatMap((map) => Object.entries(map ?? {})))),
    volumes: pulumi.all(sources.map(({ volumes }) => volumes ?? [])).apply(flatten),
    volumeMounts: pulumi.all(sources.map(({ volumeMounts }) => volumeMounts ?? [])).apply(withOneCaFolder),
  };
}

function flatten<T>(lists: T[][]): T[] {
  return lists.flat();
}

/** Kubernetes rejects a repeated path. Any other repetition is left to it, because dropping one would hide its files. */
function withOneCaFolder<Mount extends { mountPath: string }>(lists: Mount[][]): Mount[] {
  const keyOf = (mount: Mount) => (isDefaultCaFolder(mount.mountPath) ? mount.mountPath : mount);
  return [...new Map(lists.flat().map((mount) => [keyOf(mount), mount])).values()];
}

function componentsProblem(components: unknown): string | undefined {
  if (!Array.isArray(components)) return "components must be a plain list, such as [photos, orders].";
  const index = components.findIndex((entry) => !(isRecord(entry) && "podAnnotations" in entry));
  if (index === -1) return undefined;
  return `components[${index}] is not an AppBucket, AppBucketAccess, AppDatabase or AppDatabaseAccess. Pass the component itself.`;
}

function optionsProblem(options: unknown): string | undefined {
  if (isRecord(options) && Object.keys(options).every((key) => key === "annotations")) return undefined;
  return 'The only option is annotations, as in { annotations: { team: "shop" } }.';
}
