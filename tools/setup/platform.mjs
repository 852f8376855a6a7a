import { readFileSync } from "node:fs";

/** @type {typeof import("./platform.d.mts").requireUnix} */
export const requireUnix = (platform) => {
  if (platform !== "win32") return;
  throw new Error(
    [
      "This runs on Linux and macOS, not on Windows itself: drivers are reached over UNIX sockets.",
      'Use WSL 2: run "wsl --install" once (https://learn.microsoft.com/windows/wsl/install), clone the repository',
      "inside of it, and run the same command there.",
    ].join("\n"),
  );
};

/** @type {typeof import("./platform.d.mts").requireNode} */
export const requireNode = (version) => {
  /** @type {{ engines: { node: string } }} */
  const { engines } = JSON.parse(readFileSync(new URL("../../package.json", import.meta.url), "utf8"));
  const oldest = Number(engines.node.replace(">=", ""));
  if (Number.parseInt(version, 10) >= oldest) return;
  throw new Error(
    `Node.js ${version} is too old. Install Node.js ${oldest} or later, and repeat the command.`,
  );
};
