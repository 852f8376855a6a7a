import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CannotRunError, runConformance } from "../../../cli/conformance/run";
import { CompiledProgram } from "./support/compiled-program";
import { options } from "./support/options";
import { idsWith } from "./support/tested-driver";

/** Lists the temporary folders for driver sockets. */
function socketFolders(): string[] {
  return readdirSync(tmpdir()).filter((name) => name.startsWith("cosi-conformance-"));
}

const subjects = [
  {
    contract: "cosi.v1alpha1",
    requirements: "[GRPC-128] [GRPC-129]",
    passed: ["021", "086", "093", "098", "099", "100", "103", "106", "108", "113", "114"].map(
      (number) => `GRPC-${number}`,
    ),
    failed: ["GRPC-021", "GRPC-103"],
    warned: ["GRPC-093", "GRPC-099", "GRPC-100", "GRPC-108", "GRPC-113", "GRPC-114"],
  },
  {
    contract: "deployment.v1alpha1",
    requirements: "[DEP-090]",
    passed: ["021", "026", "071", "075", "076", "077", "079", "081"].map((number) => `DEP-${number}`),
    failed: ["DEP-021", "DEP-077"],
    warned: ["DEP-076", "DEP-079", "DEP-081"],
  },
] as const;

describe("a conformance run that starts the driver", function () {
  this.timeout(300_000);
  let folder: string;
  let program: CompiledProgram;
  let command: string[];

  before(() => {
    program = new CompiledProgram();
    command = [process.execPath, program.file];
  });

  after(() => {
    program.remove();
  });

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "conformance-process-"));
  });

  afterEach(() => {
    for (const name of ["FAKE_STATE", "FAKE_FAULT", "FAKE_CONTRACT", "FAKE_PASSWORD", "FAKE_LOCK"])
      Reflect.deleteProperty(process.env, name);
    rmSync(folder, { recursive: true, force: true });
  });

  for (const { contract, requirements, passed, failed, warned } of subjects) {
    it(`passes a ${contract} driver with persistent state on all process requirements ${requirements}`, async () => {
      process.env["FAKE_CONTRACT"] = contract;
      process.env["FAKE_STATE"] = join(folder, "state.json");
      const before = socketFolders();
      const report = await runConformance(options({ contract, command, timeoutSeconds: 60 }));
      assert.deepEqual(idsWith(report, "fail"), []);
      const requirements = idsWith(report, "pass");
      for (const requirement of passed)
        assert.ok(requirements.includes(requirement), `${requirement} has not passed`);
      assert.equal(report.compliant, true);
      assert.deepEqual(socketFolders(), before);
    });

    it(`reports each fault of a ${contract} driver that loses state, logs keys and exposes its socket ${requirements}`, async () => {
      process.env["FAKE_CONTRACT"] = contract;
      process.env["FAKE_FAULT"] = "careless";
      const report = await runConformance(options({ contract, command, timeoutSeconds: 60 }));
      assert.deepEqual(idsWith(report, "fail"), failed);
      assert.deepEqual(idsWith(report, "warning"), warned);
      assert.equal(report.compliant, false);
    });
  }

  it("detects a driver that returns its own password, without printing it [DEP-090]", async () => {
    process.env["FAKE_CONTRACT"] = "deployment.v1alpha1";
    process.env["FAKE_FAULT"] = "hands out its own password";
    process.env["FAKE_PASSWORD"] = "administrators-own";
    process.env["FAKE_STATE"] = join(folder, "state.json");
    const contract = "deployment.v1alpha1";
    const report = await runConformance(options({ contract, command, timeoutSeconds: 60 }));
    assert.deepEqual(idsWith(report, "fail"), []);
    assert.ok(idsWith(report, "warning").includes("DEP-026"));
    const line = report.lines.find(({ id }) => id === "DEP-026");
    const found = line?.problems.map(({ answered }) => answered) ?? [];
    assert.ok(
      found.some((answered) => answered.includes("the environment or the command line of the driver")),
      found.join("\n"),
    );
    assert.doesNotMatch(JSON.stringify(report), /administrators-own/);
  });

  it("completes if a call crashes the driver, and reports it under GRPC-058 [GRPC-128]", async () => {
    process.env["FAKE_FAULT"] = "dies of a grant";
    const report = await runConformance(options({ command, timeoutSeconds: 60 }));
    const line = report.lines.find(({ id }) => id === "GRPC-058");
    assert.equal(line?.status, "fail");
    const ends = line.problems
      .map(({ answered }) => answered)
      .filter((text) => text.includes("process exited"));
    assert.equal(ends[0], "the driver's process exited: exit status 3");
    assert.ok(idsWith(report, "pass").includes("GRPC-023"));
  });

  it("restarts a crashed driver to clean up [GRPC-130]", async () => {
    const file = join(folder, "state.json");
    process.env["FAKE_FAULT"] = "dies of a grant";
    process.env["FAKE_STATE"] = file;
    const report = await runConformance(options({ command, timeoutSeconds: 60 }));
    const { buckets } = JSON.parse(readFileSync(file, "utf8")) as { buckets: unknown[] };
    assert.deepEqual(buckets, []);
    assert.deepEqual(
      report.leftovers.filter(({ kind }) => kind !== "account"),
      [],
    );
    // The outcome of each grant that crashed the driver is unknown.
    assert.match(report.leftovers[0]?.reason ?? "", /^a grant may have created it: .*no status/);
  });

  it("resolves the command's file paths when it starts the driver in another directory [GRPC-103]", async () => {
    process.env["FAKE_STATE"] = join(folder, "state.json");
    const before = process.cwd();
    writeFileSync(join(folder, "driver.js"), `require(process.argv[2].slice("--program=".length));`);
    symlinkSync(program.file, join(folder, "program.js"));
    process.chdir(folder);
    try {
      const relative = [process.execPath, "driver.js", "--program=./program.js"];
      const report = await runConformance(options({ command: relative, timeoutSeconds: 60 }));
      assert.ok(idsWith(report, "pass").includes("GRPC-103"));
    } finally {
      process.chdir(before);
    }
  });

  it("fails GRPC-021 instead of skipping it if the driver does not restart after SIGKILL [GRPC-129]", async () => {
    process.env["FAKE_LOCK"] = join(folder, "lock");
    process.env["FAKE_STATE"] = join(folder, "state.json");
    const report = await runConformance(options({ command, timeoutSeconds: 60 }));
    const line = report.lines.find(({ id }) => id === "GRPC-021");
    assert.equal(line?.status, "fail");
    assert.match(line.problems[0]?.answered ?? "", /exit status 78: fake driver: another instance holds /);
    const crash = report.lines.find(({ id }) => id === "GRPC-058");
    assert.match(JSON.stringify(crash?.problems), /it failed to restart/);
    assert.doesNotMatch(JSON.stringify(crash?.problems), /process exited/);
    const unseen = report.lines.find(({ id }) => id === "GRPC-022");
    assert.match(unseen?.reason ?? "", /^needs the backend/);
    assert.equal(report.compliant, false);
    assert.match(report.incomplete ?? "", /GRPC-\d{3} is incomplete: the driver failed to restart/);
  });

  it("fails GRPC-058 if the driver crashes on a call and does not restart [GRPC-129]", async () => {
    process.env["FAKE_LOCK"] = join(folder, "lock");
    process.env["FAKE_FAULT"] = "dies of a grant";
    const report = await runConformance(options({ command, timeoutSeconds: 60 }));
    assert.ok(idsWith(report, "fail").includes("GRPC-058"));
    const found = JSON.stringify(report.lines.find(({ id }) => id === "GRPC-058")?.problems);
    assert.match(found, /the driver's process exited: exit status 3/);
    assert.match(found, /it failed to restart: .*another instance holds /);
    assert.equal(report.compliant, false);
  });

  it("detects a driver that also serves the contract on TCP [GRPC-129]", async () => {
    process.env["FAKE_FAULT"] = "serves on TCP too";
    process.env["FAKE_STATE"] = join(folder, "state.json");
    const report = await runConformance(options({ command, timeoutSeconds: 60 }));
    assert.deepEqual(idsWith(report, "fail"), ["GRPC-086"]);
    const line = report.lines.find(({ id }) => id === "GRPC-086");
    assert.match(line?.problems[0]?.sent ?? "", /^DriverGetInfo to TCP 127\.0\.0\.2 port \d+,/);
  });

  it("fails to start if the program does not exist, and explains what to pass", async () => {
    const run = runConformance(options({ command: ["cosi-drivr"], timeoutSeconds: 60 }));
    await assert.rejects(
      run,
      /failed to start: it could not be started: spawn cosi-drivr ENOENT\. Use a program on PATH/,
    );
  });

  it("masks the secrets of a driver that never serves, regardless of their names [GRPC-130]", async () => {
    const given = {
      DB_PASS: "hunter2hunter2",
      DATABASE_URL: "postgres://admin:topsecretpw@db/x",
      MYSQL_PWD: "mysqlpw12345",
      RGW_ADMIN_AUTH: "adminauthvalue99",
      STORE_CONFIG: '{"endpoint":"http://store:9000","accounts":[{"secretKey":"in-a-document-1"}]}',
      AUTH_LEVEL: "true",
      PLACE: "eu-1-datacenter",
    };
    Object.assign(process.env, given);
    try {
      const script =
        "console.error(JSON.stringify(process.argv.slice(1)) + Object.keys(process.env)" +
        ".filter((name) => process.env.SHOWN.includes(name)).map((name) => name + '=' + process.env[name]).join(' ')); process.exit(7)";
      process.env["SHOWN"] = Object.keys(given).join();
      const flags = ["--admin-secret=topsecret99", "--api-token", "separate-token-1", "--region=eu-1-zone"];
      const run = runConformance(
        options({ command: [process.execPath, "-e", script, "--", ...flags], timeoutSeconds: 60 }),
      );
      await assert.rejects(run, ({ message }: Error) => {
        const secrets =
          /hunter2hunter2|topsecretpw|mysqlpw12345|adminauthvalue99|in-a-document-1|topsecret99|separate-token-1/;
        assert.doesNotMatch(message, secrets);
        assert.match(message, /DB_PASS=\[secret\]/);
        for (const plain of [
          "AUTH_LEVEL=true",
          "PLACE=eu-1-datacenter",
          "--region=eu-1-zone",
          "@db/x",
          "store:9000",
        ]) {
          assert.ok(message.includes(plain), `${plain} in ${message}`);
        }
        return true;
      });
    } finally {
      for (const name of [...Object.keys(given), "SHOWN"]) Reflect.deleteProperty(process.env, name);
    }
  });

  it("fails to start if the program never serves, and shows its output with secrets masked", async () => {
    process.env["BACKEND_SECRET"] = "value-of-a-secret";
    try {
      const script = 'console.error("no backend for " + process.env.BACKEND_SECRET); process.exit(7)';
      const run = runConformance(options({ command: [process.execPath, "-e", script], timeoutSeconds: 60 }));
      await assert.rejects(run, (error) => {
        assert.ok(error instanceof CannotRunError);
        assert.match(error.message, /exit status 7: no backend for \[secret\]$/);
        return true;
      });
    } finally {
      Reflect.deleteProperty(process.env, "BACKEND_SECRET");
    }
  });
});
