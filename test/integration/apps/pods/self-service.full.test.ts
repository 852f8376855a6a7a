import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { fieldAt, listAt } from "../../../../provider/kubernetes/fields";
import { podKind, type ObjectReference } from "../../../../provider/kubernetes/object";
import { IMAGE, startLoadNode, type LoadNode } from "../../../../tools/load/load-node";
import { until } from "../../../../tools/load/traffic";
import { provideBuildah } from "../../../../tools/local/buildah";
import { NODE_ADDRESS } from "../../../../tools/local/node/configuration";
import { librariesOf } from "../../../../tools/local/node/images";
import { requireNode } from "../../../../tools/local/node/node";
import { createRunFolder } from "../../../../tools/local/run-folder";
import { garageCall } from "../../../../tools/local/stores/garage";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import { DriverClient } from "../../../drivers/s3/support/driver-client";
import { SelfService } from "../../../support/examples/self-service";
import { StandInController } from "../../../support/models/controller-mode/stand-in-controller";
import { buildDriverImage } from "../../../support/packaging/driver-image";
import { skipIfUnavailable } from "../../../support/stores/start-or-skip";
import { grantThrough } from "../../../support/stores/store-driver";

const driverImage = "localhost/drivers:1";
const sidecarImage = "localhost/fake-sidecar:1";

describe("the Containerfile's image in examples/self-service, on a real kubelet", function () {
  this.timeout(900_000);
  const cleanups: (() => unknown)[] = [];
  let env: SelfService, node: LoadNode, pod: ObjectReference;

  before(async function () {
    await skipIfUnavailable(this, "a node", requireNode());
    await skipIfUnavailable(this, "buildah", provideBuildah());
    const socat = await skipIfUnavailable(this, "socat", provideTool("socat"));
    env = await skipIfUnavailable(this, "garage", SelfService.start({ runsPods: true }));
    cleanups.unshift(() => env.stop());
    const folder = await createRunFolder("build");
    cleanups.unshift(folder.remove);
    node = await startLoadNode(env.api.plane, env.store, [{ ...env.store, endpoint: env.garage.endpoint }]);
    cleanups.unshift(node.stop);
    await node.addImage(await buildDriverImage(driverImage, folder.path));
    await node.addImage({
      name: sidecarImage,
      command: ["/bin/sh", "-c", "exec socat -u PIPE STDOUT"],
      files: { "/bin/socat": socat.path, ...(await librariesOf(socat.path)) },
    });
    await (await env.platform({ driverImage, sidecarImage }, NODE_ADDRESS)).up();
    pod = (await env.client.list(podKind, { namespace: "cosi-driver" }))[0]?.metadata ?? assert.fail();

    // The stand-in calls the driver from the sidecar's container.
    const socket = join(folder.path, "cosi.sock");
    const relay = createServer((caller) => {
      env.client
        .exec(pod, "sidecar", ["socat", "-", "UNIX-CONNECT:/var/lib/cosi/cosi.sock"])
        .then((stream) => pipeline(caller, stream, caller))
        .catch(() => caller.destroy());
    });
    await once(relay.listen(socket), "listening");
    const client = new DriverClient(socket);
    const controller = new StandInController(
      env.client,
      { client, grant: (...args) => grantThrough(client, ...args) },
      undefined,
    );
    cleanups.unshift(async () => {
      await controller.setBehavior("stuck");
      client.close();
      relay.close();
    });
    await controller.start(env.api.plane.kubeconfig);
  });
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  it("runs the driver without root, a writable root file system, a TCP port or the cluster's token", async () => {
    const script = `const read = (file) => fs.readFileSync("/proc/1/" + file, "utf8");
      JSON.stringify({
        user: /^Uid:\\s+(\\d+)/m.exec(read("status"))[1],
        root: /^\\S+ \\/ \\S+ (r.)/m.exec(read("mounts"))[1],
        listens: ["net/tcp", "net/tcp6"].some((file) => fs.existsSync("/proc/1/" + file) && read(file).includes(" 0A ")),
        hasToken: fs.existsSync("/var/run/secrets"),
      })`;
    const printed = await text(await env.client.exec(pod, "driver", ["node", "-p", script]));
    assert.deepEqual(JSON.parse(printed), { user: "65532", root: "ro", listens: false, hasToken: false });
  });

  it("creates, rotates and revokes with the team's Role, and no request of the team's Pod fails", async () => {
    const keys = async () => (await garageCall<{ id: string }[]>(env.garage, "ListKeys")).map(({ id }) => id);
    const before = await keys();
    // The example gives its Pods no POD_NAMESPACE, so they report an empty one.
    const keyInUse = async () => {
      await until("the team's Pod", () => node.traffic.running("").length > 0);
      await node.traffic.settle("");
      return node.traffic.running("")[0]?.key ?? assert.fail();
    };
    const shop = await env.team("shop", { image: IMAGE });
    assert.doesNotMatch(await shop.up(), /forbidden/i);
    const first = await keyInUse();

    await shop.succeed(["config", "set", "trigger", "2"]);
    await shop.up();
    assert.notEqual(await keyInUse(), first);
    assert.ok(!(await keys()).includes(first));
    assert.deepEqual(node.traffic.failures(""), {});

    await shop.destroy();
    assert.equal(
      (await keys()).length,
      before.length + 1,
      "only the driver's key of the retained bucket remains",
    );
  });

  it("also starts the PostgreSQL driver", async () => {
    const metadata = { namespace: "mail", name: "postgres-driver" };
    const variables = { PGHOST: "/unused", PGUSER: "admin", PGPASSWORD: "unused" };
    const container = {
      name: "driver",
      image: driverImage,
      command: ["deployment-driver-postgres"],
      env: Object.entries(variables).map(([name, value]) => ({ name, value })),
      securityContext: { runAsNonRoot: true, readOnlyRootFilesystem: true },
      volumeMounts: [{ name: "socket", mountPath: "/var/lib/cosi" }],
      readinessProbe: {
        exec: { command: ["test", "-S", "/var/lib/cosi/deployment.sock"] },
        periodSeconds: 1,
      },
    };
    await env.client.create(podKind, {
      metadata,
      spec: { containers: [container], volumes: [{ name: "socket", emptyDir: {} }] },
    });
    await until("the driver's socket", async () => {
      const [status] = listAt(await env.client.get(podKind, metadata), "status", "containerStatuses");
      return fieldAt(status, "ready") === true;
    });
  });
});
