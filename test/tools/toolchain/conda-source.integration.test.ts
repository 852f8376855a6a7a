import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";

import { condaSource, findCondaTool } from "../../../tools/toolchain/conda-source";
import { fakeTool, writeScript } from "../fixtures/fake-tool";
import { temporaryFolder } from "../fixtures/temporary-folder";

describe("installing a tool from conda-forge", () => {
  const folder = temporaryFolder();
  const tool = { ...fakeTool, conda: { package: "fake", version: "1.0" } };
  const install = async (exitCode: number) => {
    const program = `"$3/bin/${tool.name}"`;
    const fakeMicromamba = `mkdir -p "$3/bin"; echo "$@" > ${program}; chmod +x ${program}; echo solving; exit ${exitCode}`;
    await writeScript(join(folder(), "micromamba"), fakeMicromamba);
    return condaSource(folder(), { PATH: `${folder()}:/usr/bin:/bin` }).find(tool, () => undefined);
  };

  it("caches the pinned version from that channel only", async () => {
    const { path = "" } = await install(0);
    assert.match(await readFile(path, "utf8"), /--override-channels --channel=conda-forge fake==1\.0\n$/);
    assert.equal(await findCondaTool(folder(), tool), path);
  });

  it("reports a failed installation and caches nothing", async () => {
    assert.match(JSON.stringify(await install(1)), /cannot install fake==1\.0:\\nsolving/);
    assert.equal(await findCondaTool(folder(), tool), undefined);
  });
});
