import { readFileSync } from "node:fs";

import type { Report } from "./tool-source";

const POLL_MS = 500;
const PACKAGES_PER_LINE = 200;

/** The arguments with which `go` downloads a program's modules, and lists the packages that its build cache lacks. */
export const listStalePackages = ["list", "-deps", "-f", "{{if .Stale}}{{.ImportPath}}{{end}}"] as const;

/** Counts the import paths in a log of `go list` or `go build -v`. Go's other messages contain spaces. */
export function countPackages(log: string): number {
  return readFileSync(log, "utf8").match(/^\S+$/gm)?.length ?? 0;
}

/**
 * Reports how many packages a running `go build -v` has reached.
 *
 * @returns a function that stops the reports.
 */
export function reportProgress(log: string, total: number, report: Report): () => void {
  let next = PACKAGES_PER_LINE;
  const timer = setInterval(() => {
    const count = countPackages(log);
    if (count < next) return;
    next = count + PACKAGES_PER_LINE;
    report(`compiling package ${count} of ${total}`);
  }, POLL_MS);
  return () => {
    clearInterval(timer);
  };
}
