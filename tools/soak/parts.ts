import { soakKills } from "./kills";
import { soakMatrices } from "./matrices";
import type { SoakOptions } from "./options";
import { soakReplies } from "./replies";
import type { SoakReport } from "./report";
import { soakSearch } from "./search";
import { soakSequences } from "./sequences";

/** The parts of the soak test, in order. Each yields reports as they complete. */
export const parts: Readonly<Record<string, (options: SoakOptions) => AsyncIterable<SoakReport>>> = {
  kills: soakKills,
  matrices: soakMatrices,
  async *replies({ replies, seed }) {
    yield await soakReplies({ count: replies, seed });
  },
  search: soakSearch,
  async *sequences(options) {
    yield await soakSequences(options);
  },
};
