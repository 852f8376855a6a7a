import { onHostCancel } from "../util/host-process";
import { RunContext } from "./context";

/**
 * The context of this process. Pulumi starts one provider process per preview or update and loads each provider module
 * separately, so they meet here. Use it only to bind an entry point; other code takes the context as an argument.
 */
export const processContext = new RunContext();
processContext.state.exists = true;

onHostCancel(() => {
  processContext.connections.cancel();
});
