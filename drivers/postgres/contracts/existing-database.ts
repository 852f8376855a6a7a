import {
  type ExistingDatabaseServiceServer,
  ExistingDatabaseServiceService,
} from "../../../gen/extension.v1/pulumicosi/extension/v1/existing_database";
import type { Calls } from "../../common/calls/calls";
import type { Service } from "../../common/server/driver-server";
import { quote } from "../../common/text";
import type { ExistingLogins } from "../core/existing/logins";

/** The service `pulumicosi.extension.v1.ExistingDatabaseService`. */
export function existingDatabaseService(existing: Pick<ExistingLogins, "inspect">, calls: Calls): Service {
  const implementation: ExistingDatabaseServiceServer = {
    inspectExistingDatabase: calls.unary({
      rpc: "InspectExistingDatabase",
      attempt: ({ database }) => `inspect database ${quote(database)}`,
      subject: ({ database, role }) => ({ deployment: quote(database), role: quote(role) }),
      handle: ({ database, role }) => existing.inspect({ database, role }),
    }),
  };
  return { definition: ExistingDatabaseServiceService, implementation };
}
