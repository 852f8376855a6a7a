import { findingClasses, type Finding } from "../../test/support/sequences/findings";

/** The number of findings in each class, and below it those of each title. */
export function classCounts(findings: readonly Pick<Finding, "class" | "title">[]): string {
  return findingClasses
    .flatMap((name) => {
      const titles = findings.filter((finding) => finding.class === name).map(({ title }) => title);
      const counts = [...new Set(titles)]
        .map((title) => ({ title, count: titles.filter((each) => each === title).length }))
        .sort((one, other) => other.count - one.count);
      return [`${name}: ${titles.length}`, ...counts.map(({ title, count }) => `  ${count} ${title}`)];
    })
    .join("\n");
}
