/** OS1-028. */
export function serviceAccountWarning(serviceAccountName: string): string {
  return (
    `the driver cannot see the ServiceAccount ${serviceAccountName}, because the grant request has no field ` +
    "for it. Pass it in the parameters of the BucketAccessClass."
  );
}
