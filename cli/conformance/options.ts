import type { AuthenticationType } from "../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import type { PodSettings } from "../../provider/driver/pod/settings";
import type { Parameters } from "./ledger";
import type { TestedContractName } from "./tested-contract";

/** The parsed command line. See the command's help for each option. */
export interface ConformanceOptions {
  readonly contract: TestedContractName;
  /** Either `endpoint` or `command` is set. */
  readonly endpoint?: string;
  /** A running driver in a Pod. */
  readonly pod?: PodSettings;
  readonly command?: readonly string[];
  readonly parameters: Parameters;
  readonly otherParameters?: Parameters;
  readonly accessParameters: Parameters;
  readonly otherAccessParameters?: Parameters;
  readonly authenticationType: AuthenticationType.Key | AuthenticationType.IAM;
  readonly prefix: string;
  /** Timeout for one call, for the driver's start, and for a change to reach the store. */
  readonly timeoutSeconds: number;
  readonly idleSeconds: number;
  readonly checkCredentials: boolean;
  readonly tryCredentials?: string;
  readonly largeFields: boolean;
  /** Also send empty and malformed ids, which a faulty driver may apply to the whole store. @default false */
  readonly disposableStore?: boolean;
}
