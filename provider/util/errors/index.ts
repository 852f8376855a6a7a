export type { ErrorCode } from "./codes";
export { CosiError, withCode } from "./cosi-error";
