import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

export const notificationTarget = "arn:minio:sqs::events:webhook";

/** Starts the receiver of {@link notificationTarget}, and returns MinIO's variables. It does not keep the process alive. */
export async function startWebhook(): Promise<Record<string, string>> {
  const server = createServer((_request, response) => response.end());
  server.on("connection", (socket) => socket.unref());
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return {
    MINIO_NOTIFY_WEBHOOK_ENABLE_events: "on",
    MINIO_NOTIFY_WEBHOOK_ENDPOINT_events: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
  };
}
