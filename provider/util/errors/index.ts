export type { Action } from "./actions";
export { asksFor, partsOf, render, repeat, revert, step, stepsIn, type Message, type Step } from "./advice";
export type { ErrorCode } from "./codes";
export { CosiError, errorDetail, isExpected, withCode, withDiagnosticsLast } from "./cosi-error";
