import { status } from "@grpc/grpc-js";
import type { EndpointVariable } from "../../provider/contracts/contract";
import { contractOf } from "../../provider/contracts/registry";
import type { WireNames } from "../../provider/contracts/v1alpha1-adapter";
import type { Specification } from "./requirements/requirement";
import { rpcsOf, type Rpcs } from "./rpc";

/** The supported contracts. They share their messages under different names. */
export const testedContractNames = ["cosi.v1alpha1", "deployment.v1alpha1", "database.v1alpha1"] as const;

export type TestedContractName = (typeof testedContractNames)[number];

/** A contract's RPCs and the terms that the report uses for it. */
export interface TestedContract {
  readonly name: TestedContractName;
  readonly list: Specification;
  /** Title of the specification. */
  readonly specification: string;
  readonly rpcs: Rpcs;
  readonly endpointVariable: EndpointVariable;
  /** For example `bucket`. */
  readonly object: string;
  /** For example `bucket_id`. */
  readonly objectId: string;
  /** Accepted spellings of `objectId` in error messages. */
  readonly objectIdNames: readonly string[];
  /** For example `bucket_info`. */
  readonly objectInfo: string;
  readonly objectIdProperty: "bucketId" | "deploymentId";
  /** Describes an object that can be deleted. */
  readonly unused: string;
  readonly backend: string;
  /** The flag that enables credential tests. */
  readonly probeFlag: "--check-credentials" | "--try-credentials";
}

const bucketMessages = { package: "cosi.v1alpha1", noun: "Bucket" };
const deploymentMessages = { package: "deployment.v1alpha1", noun: "Deployment" };

const wireNames: Readonly<Record<TestedContractName, WireNames>> = {
  "cosi.v1alpha1": { services: "cosi.v1alpha1", noun: "Bucket", messages: bucketMessages },
  "deployment.v1alpha1": {
    services: "deployment.v1alpha1",
    noun: "Deployment",
    messages: deploymentMessages,
  },
  "database.v1alpha1": { services: "database.v1alpha1", noun: "Database", messages: deploymentMessages },
};

const lists: Readonly<
  Record<
    Specification,
    Pick<TestedContract, "specification" | "objectIdProperty" | "unused" | "backend" | "probeFlag">
  >
> = {
  cosi: {
    specification: "COSI specification",
    objectIdProperty: "bucketId",
    unused: "a bucket without objects",
    backend: "store",
    probeFlag: "--check-credentials",
  },
  deployment: {
    specification: "Deployment Interface",
    objectIdProperty: "deploymentId",
    unused: "a new deployment",
    backend: "backend",
    probeFlag: "--try-credentials",
  },
};

/** Accepted spellings of `authentication_type` in error messages. */
export const authenticationTypeNames: readonly string[] = ["authentication_type", "auth_type"];

/** Field names that appear in every report. */
const members =
  "name parameters deleteContext revokeAccessContext accountId account_id authenticationType authentication_type credentials secrets";

/** True if the text is part of the report's own vocabulary. */
export function isWordOf(contract: TestedContract, text: string): boolean {
  const terms = [JSON.stringify(contract), members, ...Object.keys(status)];
  return terms.some((word) => word.includes(text));
}

export function testedContract(name: TestedContractName): TestedContract {
  const { terms, endpointVariable } = contractOf(name);
  const names = wireNames[name];
  const list = name === "cosi.v1alpha1" ? "cosi" : "deployment";
  return {
    ...lists[list],
    name,
    list,
    endpointVariable,
    rpcs: rpcsOf(name, names),
    object: terms.object,
    objectId: terms.objectId,
    objectIdNames: [...new Set([terms.objectId, `${names.noun.toLowerCase()}_id`])],
    objectInfo: terms.objectId.replace(/_id$/, "_info"),
  };
}

export function isTestedContractName(text: string): text is TestedContractName {
  return testedContractNames.some((name) => name === text);
}
