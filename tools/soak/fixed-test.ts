import type * as tables from "../../test/support/sequences/fixed-sequences";
import { sequenceText, type Sequence } from "../../test/support/sequences/sequence";

/** Explains how to add a failed sequence to the tests, with an entry that can be pasted. */
export function fixedTestText(sequence: Sequence, table: keyof typeof tables): string {
  return [
    `To keep it as a test, add this entry to ${table} in test/support/sequences/fixed-sequences.ts:`,
    `"<what happens>": "${sequenceText(sequence)}",`,
  ].join("\n");
}
