import {
  describeRotations,
  sampleRotationSequences,
} from "../../../support/sequences/databases/rotation-sequence";

for (const version of [15, 18] as const) describeRotations(version, sampleRotationSequences(version, 3));
