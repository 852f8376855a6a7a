import type { Command, Terminal } from "../command";
import { exitCodes } from "../exit-codes";
import { oneLine, printable } from "../printable";
import { InterruptedError } from "../run-pulumi";
import { readConformanceArguments } from "./arguments";
import { InconclusiveError } from "./inconclusive";
import type { Report } from "./report";
import { leftoverText, reportText } from "./report-text";
import { CannotRunError, runConformance } from "./run";
import { testedContract } from "./tested-contract";

const help = `Usage: pulumi-cosi conformance --endpoint unix:///run/cosi/cosi.sock [options]
       pulumi-cosi conformance --namespace <name> --selector <labels> [options]
       pulumi-cosi conformance [options] --command <program> [arguments]

Check a driver against its specification.

Creates buckets (or deployments) and accounts with random names, tests the driver with them and deletes them.
Credentials and parameter values are masked in the report.

  --contract <name>               cosi.v1alpha1 (default), deployment.v1alpha1 or database.v1alpha1
  --endpoint <address>            socket of a running driver (default: COSI_ENDPOINT, or Deployment_ENDPOINT for the
                                  other two contracts)
  --namespace <name>              namespace of a driver that runs in a Pod
  --selector <labels>             label selector of that Pod
  --container <name>              its container with socat (default: relay)
  --socket <path>                 the driver's socket in that container (default: /var/lib/cosi/cosi.sock)
  --kubeconfig <file>             kubeconfig for the Pod (default: KUBECONFIG, then ~/.kube/config)
  --context <name>                kubeconfig context (default: the current one)
  --command <program> [args]      start the driver, and also test stopping, killing and restarting it. Must come
                                  last. {endpoint} in the arguments is replaced
  --parameter <key>=<value>       parameter of every create (repeatable)
  --other-parameter <k>=<v>       a second valid set of create parameters, to test conflicts
  --access-parameter <k>=<v>      parameter of every grant (repeatable)
  --other-access-parameter <k>=<v>
                                  a second valid set of grant parameters
  --authentication-type Key|IAM   authentication type of grants (default: Key)
  --check-credentials             test granted S3 credentials against the store
  --try-credentials <program>     test credentials of any kind with your program: it reads JSON from standard input
                                  and exits with 0 if they work, or 1 if they are rejected
  --large-fields                  skip the size limits, for a driver that documents larger ones
  --disposable-store              also send empty and malformed ids. A faulty driver may then DELETE ALL DATA in
                                  its store
  --prefix <text>                 prefix of all names (default: cosi-conformance)
  --timeout <seconds>             timeout of one call (default: 60)
  --idle <seconds>                idle time that a started driver must survive (default: 60)
  --json                          print the report as JSON
  -h, --help                      show this help

Exit code: 0 compliant (no MUST failed); 1 not compliant; 2 invalid command line; 3 no verdict (the driver was
unreachable, or a required check could not be completed); 130 interrupted.
`;

/** `pulumi-cosi conformance`. */
export const command: Command = {
  run: async (args, terminal) => {
    const { options, json, help: helpRequested } = readConformanceArguments(args, terminal.environment);
    if (helpRequested) {
      terminal.out(help);
      return exitCodes.ok;
    }
    try {
      const report = await runConformance(options, {
        signal: terminal.interrupt,
        onCheck: (id, title) => {
          showProgress(terminal, `${id} ${title}`);
        },
        onExit: (left) => {
          if (left.length === 0) return;
          terminal.err(`${printable(leftoverText(oneLine(left), testedContract(options.contract)))}\n`);
        },
      });
      showProgress(terminal, "");
      terminal.out(
        json ? `${JSON.stringify(report, undefined, 2)}\n` : printable(reportText(oneLine(report))),
      );
      return exitCodeOf(report, terminal.interrupt.aborted);
    } catch (error) {
      showProgress(terminal, "");
      if (error instanceof InconclusiveError && terminal.interrupt.aborted) {
        throw new InterruptedError("Interrupted before connecting to the driver. Nothing was created.");
      }
      if (!(error instanceof CannotRunError)) throw error;
      terminal.err(`pulumi-cosi conformance: ${printable(oneLine(error.message))}\n`);
      return exitCodes.cannotRun;
    }
  },
};

function exitCodeOf({ lines, compliant }: Report, interrupted: boolean): number {
  if (interrupted) return exitCodes.interrupted;
  if (lines.some(({ status }) => status === "fail")) return exitCodes.notCompliant;
  return compliant ? exitCodes.ok : exitCodes.cannotRun;
}

/** Overwrites the previous progress line. */
function showProgress({ interactive, err }: Terminal, text: string): void {
  const clearLine = "\r\u001b[K";
  if (interactive) err(`${clearLine}${text.slice(0, 78)}`);
}
