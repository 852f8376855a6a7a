import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { errorText } from "../../../../provider/util/error-text";
import { startProcess } from "../../../../tools/local/managed-process";
import { provideTool } from "../../../../tools/toolchain/toolchain";
import type { FakeRookProvisioner, ProvisionerRequest } from "./fake-rook-provisioner";
import { operatorProvisioner } from "./stand-in-operator";

const methods = ["provision", "grant", "revoke", "delete"] as const;

/** Runs the controller of lib-bucket-provisioner, which Rook and NooBaa embed. See tools/go/bucket-operator. */
export async function startRealOperator(
  kubeconfig: string,
  provisioner: FakeRookProvisioner,
  folder: string,
) {
  const { path: command } = await provideTool("bucket-operator");
  const handle = async (request: IncomingMessage) => {
    const method = methods.find((name) => request.url === `/${name}`);
    if (method === undefined) throw new Error(`unknown method ${String(request.url)}`);
    return JSON.stringify((await provisioner[method]((await json(request)) as ProvisionerRequest)) ?? {});
  };
  const server = createServer((request, response) => {
    handle(request).then(
      (body) => response.end(body),
      (error: unknown) => response.writeHead(500).end(errorText(error)),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const args = [kubeconfig, operatorProvisioner, url];
  const operator = await startProcess({ name: "bucket-operator", command, args, folder });
  return {
    async stop(): Promise<void> {
      await operator.stop();
      server.closeAllConnections();
      server.close();
    },
  };
}
