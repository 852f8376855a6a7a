import { formatOrigin, type Origin } from "../contracts/origin";
import { isRecord } from "../util/values";

/** The checked inputs that identify a bucket or an access. */
export interface OriginInputs {
  readonly logicalName?: string;
  readonly parent?: string;
  readonly name?: string;
  readonly objects?: { readonly claim?: Namespaced | null; readonly access?: Namespaced };
}

interface Namespaced {
  readonly namespace: string;
}

/** The origins that `check` received. They are not stored, so renaming a stack or a resource causes no diff. */
export class Origins {
  readonly #byResource = new Map<string, Origin>();

  set(inputs: OriginInputs, origin: Origin | undefined): void {
    if (isRecord(origin)) this.#byResource.set(keyOf(inputs), origin);
  }

  /** The value of the request metadata. */
  get(inputs: OriginInputs): string | undefined {
    const origin = this.#byResource.get(keyOf(inputs));
    const object = inputs.objects?.access ?? inputs.objects?.claim;
    return origin && formatOrigin({ ...origin, namespace: origin.namespace ?? object?.namespace });
  }
}

function keyOf({ logicalName, parent, name }: OriginInputs): string {
  return JSON.stringify([logicalName, parent, name]);
}
