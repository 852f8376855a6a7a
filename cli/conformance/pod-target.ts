import * as http2 from "node:http2";
import { status } from "@grpc/grpc-js";
import { ConnectFailure } from "../../provider/driver/connect/connect-failure";
import { openRelay } from "../../provider/driver/pod/relay";
import type { PodSettings } from "../../provider/driver/pod/settings";
import { listenPrivately, splice } from "../../provider/driver/pod/tunnel";
import { ClusterPool } from "../../provider/kubernetes/cluster-pool";
import { render } from "../../provider/util/errors";
import { Logger } from "../../provider/util/logger";

/** A driver in a Pod, exposed as a private local socket. Each connection gets its own exec stream. */
export interface PodTarget {
  readonly path: string;
  /** Returns why the driver is unreachable, or `undefined`. The local socket accepts connections either way. */
  probe(): Promise<{ message: string; permanent: boolean } | undefined>;
  close(): void;
}

export async function openPodTarget(pod: PodSettings, timeoutMs: number): Promise<PodTarget> {
  const clusters = new ClusterPool(new Logger());
  const listener = await listenPrivately((socket) => {
    openRelay(clusters, pod).then(
      ({ stream }) => {
        if (socket.destroyed) stream.destroy();
        else splice(socket, stream);
      },
      () => socket.destroy(),
    );
  });
  process.once("exit", listener.close);
  return {
    path: listener.path,
    probe: async () => {
      try {
        await handshake(clusters, pod, timeoutMs);
        return undefined;
      } catch (error) {
        if (!(error instanceof ConnectFailure)) throw error;
        return {
          message: `${error.message}. ${render(error.hint ?? "")}`,
          permanent: error.code !== status.UNAVAILABLE,
        };
      }
    },
    close: () => {
      process.off("exit", listener.close);
      listener.close();
    },
  };
}

/** Waits for the driver's HTTP/2 settings, without sending a call. */
async function handshake(clusters: ClusterPool, pod: PodSettings, timeoutMs: number): Promise<void> {
  const { stream, closed } = await openRelay(clusters, pod);
  const timer = setTimeout(() => stream.destroy(), timeoutMs);
  const session = http2.connect("http://localhost", { createConnection: () => stream });
  // `closed` reports the cause.
  session.on("error", () => undefined);
  try {
    await new Promise((resolve, reject) => {
      session.once("remoteSettings", resolve);
      void closed.then(reject);
    });
  } finally {
    clearTimeout(timer);
    session.destroy();
    stream.destroy();
  }
}
