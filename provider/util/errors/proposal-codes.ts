/** The 2020 proposals */
export interface ProposalCodes {
  /** The two 2020 proposals define the same kinds. Install one of them under another API group. */
  ProposalConflict: never;
}
