export type { ErrorCode } from "./codes";
export { CosiError, errorDetail, isExpected, withCode } from "./cosi-error";
