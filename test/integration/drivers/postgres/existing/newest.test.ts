import { ExistingServer } from "./existing-server";
import { describeLogins } from "./login-cases";
import { describeRefusals } from "./refusal-cases";

describe("an existing database, with an administrator that is no superuser", () => {
  let pg: ExistingServer;
  before(async () => (pg = await ExistingServer.start(undefined)));
  after(() => pg.server.stop());

  describeRefusals(() => pg);
  describeLogins(() => pg);
});
