import { randomUUID } from "node:crypto";
import type * as pulumi from "@pulumi/pulumi";
import { stopInput, type ProgramStop } from "../pulumi/program-stop";
import { DynamicResource } from "../pulumi/resource";
import { valueWithoutDependencies } from "../pulumi/sdk-workarounds";

/**
 * Fails a preview or an update for a mistake that belongs to no resource of this package. The promise resolves only in a
 * run that checks no new resource, such as a refresh or a destroy.
 *
 * @param provider The explicit dynamic provider, if the program has one.
 */
export async function stopUpdate(
  name: string,
  stop: ProgramStop,
  provider: pulumi.ProviderResource | undefined,
): Promise<void> {
  await valueWithoutDependencies(new Stop(name, stop, provider).urn);
}

class Stop extends DynamicResource {
  constructor(name: string, stop: ProgramStop, provider: pulumi.ProviderResource | undefined) {
    // A repeated name would fail a destroy too. Without a parent, no `dependsOn` of the program includes this resource.
    const unique = `${name}-${randomUUID().slice(0, 8)}`;
    super(
      "cosi",
      "Stop",
      "resources/stop",
      unique,
      stopInput(Promise.resolve(stop)),
      provider && { provider },
    );
  }
}
