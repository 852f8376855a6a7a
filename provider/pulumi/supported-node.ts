// Stops a program, a provider's host or the plugin as soon as it loads this package on a Node.js that is too old.
import { nodeVersionProblem } from "../util/node-version";
import { ProgramError } from "./program-error";

const problem = nodeVersionProblem();
if (problem !== undefined) throw new ProgramError(problem);
