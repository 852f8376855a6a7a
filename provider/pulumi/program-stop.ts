/*
 * Some mistakes show only in the program, but an error there would also block `destroy --run-program` and a refresh.
 * Neither calls `check`, so the program passes the error to `check`, in an input that is never stored.
 */
import type * as pulumi from "@pulumi/pulumi";
import { CosiError, type ErrorCode } from "../util/errors";

export interface ProgramStop {
  readonly code: ErrorCode;
  /** Names the resource, the cause and the fix. */
  readonly text: string;
}

type PendingStop = Promise<ProgramStop | undefined>;

const input = "__stop";

const stopsOf = new WeakMap<object, PendingStop[]>();

/** The components whose constructors are running. */
const underConstruction = new WeakSet<pulumi.Resource>();

export function beginComponent(component: pulumi.Resource): void {
  underConstruction.add(component);
}

export function endComponent(component: pulumi.Resource): void {
  underConstruction.delete(component);
}

/** True for a resource that one of this package's components declares, as opposed to the user. */
export function isDeclaredByComponent({ parent }: pulumi.ResourceOptions = {}): boolean {
  return parent !== undefined && underConstruction.has(parent);
}

/** Stops every dynamic resource that the component goes on to declare. Its Kubernetes objects depend on those. */
export function declareStop(component: pulumi.Resource, ...stops: PendingStop[]): void {
  stopsOf.set(component, [...declaredStops(component), ...stops]);
}

export function declaredStops(component: object): PendingStop[] {
  return stopsOf.get(component) ?? [];
}

/** The input that passes the first of the stops to a provider. */
export function stopInput(...stops: PendingStop[]): pulumi.Inputs {
  return stops.length === 0 ? {} : { [input]: Promise.all(stops).then((found) => found.find(Boolean)) };
}

/** {@link stopInput} for the child of a component. */
export function inheritedStopInput(parent: pulumi.Resource | undefined): pulumi.Inputs {
  return parent !== undefined && underConstruction.has(parent) ? stopInput(...declaredStops(parent)) : {};
}

/** Call from `check`. @throws CosiError if the program has passed a stop. */
export function raiseProgramStop(news: object): void {
  const stop = Reflect.get(news, input) as ProgramStop | undefined;
  if (stop !== undefined) throw new CosiError(stop.code, stop.text);
}
