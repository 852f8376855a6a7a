import { DriverError } from "../../common/driver-error";
import { isRejection, kindOf, reasonOf } from "./store-error";

/**
 * Waits for the removal of a user that a rejected call has created. Callers forget a rejected resource, so nothing else would
 * delete the user.
 *
 * @returns the error to throw. It names the user if that remains, and asks for a retry if one could succeed.
 */
export async function rollBack(rejection: unknown, user: string, removal: Promise<void>): Promise<unknown> {
  try {
    await removal;
    return rejection;
  } catch (error) {
    return new DriverError(
      isRejection(error) ? kindOf(rejection) : "unavailable",
      `${reasonOf(rejection)}. The unused user "${user}" could not be deleted`,
      { advice: "delete it in the store", cause: rejection },
    );
  }
}
