const format = /^[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?(\.[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?)*$/;
const maximumLength = 63;

export const driverNameFormat = `1 to ${maximumLength} letters, digits, dashes and dots, letters or digits at the ends`;

/** Source: COSI specification, DriverGetInfo. */
export function isDriverName(name: string): boolean {
  return name.length <= maximumLength && format.test(name);
}

/** Driver names are case-insensitive. */
export function sameDriverName(left: string, right: string): boolean {
  return left.toLowerCase() === right.toLowerCase();
}
