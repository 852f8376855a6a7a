export type { Action } from "./actions";
export {
  asksFor,
  partsOf,
  render,
  repeat,
  repeatWith,
  revert,
  step,
  withSentence,
  type Message,
  type Step,
} from "./advice";
export type { ErrorCode } from "./codes";
export { CosiError, errorDetail, isExpected, stepsOf, withCode, withDiagnosticsLast } from "./cosi-error";
