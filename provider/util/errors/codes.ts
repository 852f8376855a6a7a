import type { AccessCodes } from "./access-codes";
import type { BucketCodes } from "./bucket-codes";
import type { ClaimCodes } from "./claim-codes";
import type { ControllerCodes } from "./controller-codes";
import type { DriverCodes } from "./driver-codes";
import type { InputCodes } from "./input-codes";
import type { KubernetesCodes } from "./kubernetes-codes";
import type { ProposalCodes } from "./proposal-codes";

/** Stable error codes. Never rename one. docs/troubleshooting.md is generated from their comments. */
export type ErrorCode =
  | keyof InputCodes
  | keyof DriverCodes
  | keyof BucketCodes
  | keyof AccessCodes
  | keyof KubernetesCodes
  | keyof ClaimCodes
  | keyof ControllerCodes
  | keyof ProposalCodes;
