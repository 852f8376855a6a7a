/** DEP-092: names the Deployment object and the backend deployment. */
export function deploymentNameOf(requestUid: string): string {
  return `deployment-${requestUid}`;
}

/** DEP-092: an account's name is this prefix and the UID of its access. */
export const accountPrefix = "da-";
