/** The specification leaves timeouts to the caller. Source: requirements of cosi.v1alpha1, section 1. */
export const defaultTimeouts = {
  connectTimeoutSeconds: 30,
  callTimeoutSeconds: 60,
  retryBudgetSeconds: 120,
  firstRetryDelayMilliseconds: 200,
} as const;
