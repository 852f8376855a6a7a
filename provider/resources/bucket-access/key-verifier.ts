import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { readCredentials, type GrantedCredentials } from "../../contracts/credentials/reader";
import { findRoute, socketNames } from "../../driver/store-cluster";
import { isAmazonEndpoint } from "../../driver/s3-settings";
import { serviceHost } from "../../driver/service/settings";
import type { RunContext } from "../../run/context";
import { connect } from "../driver/driver-reference";
import { CosiError, withCode, type ErrorCode } from "../../util/errors";
import type { CheckedInputs } from "./inputs";
import { probeBucket, type ProbeResult, type ProbeTarget } from "./s3-probe";
import { parseStoreUrl } from "./secret-data";
import { storeSetting, type DriverSettings } from "./store-address";

/**
 * Turns verification off whatever the state says. `destroy` runs no program, so changing `verifyCredentials` would not
 * reach it.
 */
const overrideVariable = "PULUMI_COSI_VERIFY_CREDENTIALS";

/** How long a grant or revoke may take to reach the S3 API. */
const propagationSeconds = 30;

/** Implements `verifyCredentials` for one key. */
export class KeyVerifier {
  private constructor(
    private readonly ctx: RunContext,
    private readonly access: CheckedInputs,
    /** Addresses of the store. The first reachable one decides. */
    private readonly targets: readonly ProbeTarget[],
    private readonly waitMilliseconds: number,
  ) {}

  /** Returns `undefined` if verification is off or there is no key. */
  static for(
    ctx: RunContext,
    access: CheckedInputs,
    granted: GrantedCredentials | null = null,
  ): KeyVerifier | undefined {
    const isOn = ctx.drivers.current(access.driver).verifyCredentials === true;
    return isOn && process.env[overrideVariable] !== "false"
      ? KeyVerifier.of(ctx, access, granted)
      : undefined;
  }

  /**
   * Tries a key once at the Driver's own address, whether or not verification is on.
   *
   * @param send Makes the request.
   * @returns `undefined` if there is no S3 key, or the Driver's settings have no address.
   */
  static async tryAtDriver(
    ctx: RunContext,
    access: CheckedInputs & { readonly granted: GrantedCredentials | null },
    send: typeof probeBucket,
  ): Promise<ProbeResult | undefined> {
    if (addressOf(ctx.drivers.current(access.driver)) === undefined) return undefined;
    return KeyVerifier.of(ctx, access, access.granted)?.probe(send);
  }

  private static of(
    ctx: RunContext,
    access: CheckedInputs,
    granted: GrantedCredentials | null,
  ): KeyVerifier | undefined {
    const driver = ctx.drivers.current(access.driver);
    if (granted === null || "entries" in granted || access.authenticationType !== "Key") return undefined;
    const { defaultEndpoint, defaultRegion, bucketInfo } = access;
    const defaults = { endpoint: defaultEndpoint, region: defaultRegion, bucketInfo };
    const { accessKeyId, accessSecretKey, endpoint, region } = readCredentials(granted, "IAM", defaults);
    // The endpoint in the credentials is meant for workloads, and often works only inside the cluster. The address that
    // the bundled driver uses works from this machine, so it is preferred.
    const driverAddress = addressOf(driver);
    const addresses =
      driverAddress === undefined ? new Set([access.endpointOverride, endpoint]) : [driverAddress];
    const signsV2 = bucketInfo?.protocol === "S3" && bucketInfo.signatureVersion === "S3V2";
    const targets = [...addresses].flatMap((address): ProbeTarget[] => {
      const url = parseStoreUrl(address);
      if (url === undefined || accessKeyId === null || accessSecretKey === null || signsV2) return [];
      return [
        {
          endpoint: url.origin + url.pathname.replace(/\/$/, ""),
          region: region ?? "us-east-1",
          bucket: granted.secrets["bucketName"] ?? access.bucketId,
          prefix: access.parameters?.["prefix"],
          pathStyle:
            (driverAddress === undefined ? access : driver.s3)?.pathStyle ?? !isAmazonEndpoint(url.href),
          accessKeyId,
          secretAccessKey: accessSecretKey,
          caBundle: driverAddress === undefined ? access.caBundle : undefined,
          caFile: storeSetting(driver, "caFile"),
        },
      ];
    });
    const seconds = Math.min(propagationSeconds, driver.retryBudgetSeconds ?? propagationSeconds);
    return new KeyVerifier(ctx, access, targets, seconds * 1000);
  }

  /**
   * Waits until a new key works.
   *
   * @param previous The key that it replaces in a rotation.
   * @throws CosiError if the store rejects the key, or allows it less than the previous one.
   */
  async requireWorking(previous: KeyVerifier | undefined): Promise<void> {
    const lacksAccess = (result: ProbeResult): boolean =>
      result.outcome === "bucketMissing" || (result.outcome === "denied" && !this.isWriteOnly);
    const result = await this.probeWhile(
      (latest) => failsAuthentication(latest.outcome) || lacksAccess(latest),
    );
    if (
      failsAuthentication(result.outcome) ||
      (lacksAccess(result) && (await previous?.probe())?.outcome === "accepted")
    ) {
      throw new CosiError(
        "KeyRejected",
        `The new key of access ${this.access.name} does not work (${result.detail}). ` +
          "Check the driver and its parameters, then run pulumi up.",
      );
    }
    this.report(result);
  }

  /** Waits until a revoked key stops working. @throws CosiError if it does not. */
  async requireRevoked(accountId: string): Promise<void> {
    const { outcome, detail } = await this.probeWhile((latest) => latest.outcome === "accepted");
    if (outcome === "accepted") {
      throw new CosiError(
        "KeyStillValid",
        `The key of access ${this.access.name} still works after the revoke (${detail}). Delete account ${accountId} ` +
          `in the store and run the command again, or set ${overrideVariable}=false to leave the key valid.`,
      );
    }
    if (failsAuthentication(outcome) || (outcome === "denied" && !this.isWriteOnly)) return;
    this.warn("KeyUnverified", `Could not verify that the key is revoked (${detail}).`);
  }

  /**
   * Whether the store rejects the key. Warns and returns `undefined` if the response proves nothing.
   *
   * @param grantedAt A store can reject a new key until the grant has propagated. If this is given and recent, a
   * rejection is retried until that time is over.
   */
  async isRejected(grantedAt?: string | null): Promise<boolean | undefined> {
    const since = typeof grantedAt === "string" ? Math.min(Date.parse(grantedAt), Date.now()) : 0;
    const result = await this.probeWhile(({ outcome }) => outcome === "rejected", since);
    if (result.outcome === "rejected") return true;
    this.report(result);
    return this.isExpected(result) ? false : undefined;
  }

  private get isWriteOnly(): boolean {
    return this.access.parameters?.["accessMode"] === "wo";
  }

  private isExpected({ outcome }: ProbeResult): boolean {
    return outcome === "accepted" || (outcome === "denied" && this.isWriteOnly);
  }

  private report(result: ProbeResult): void {
    if (result.outcome === "bucketMissing") {
      this.warn(
        "BucketMissing",
        `Bucket ${this.access.bucketId} was not found (${result.detail}). It will not be recreated. ` +
          "Restore it in the store. If this stack created it, pulumi up --replace <URN of the bucket> creates an empty one.",
      );
    } else if (!this.isExpected(result)) {
      this.warn("KeyUnverified", `Could not verify the key (${result.detail}).`);
    }
  }

  private warn(code: ErrorCode, message: string): void {
    this.ctx.log.warn("access", this.access.logicalName, withCode(code, message));
  }

  private async probeWhile(
    isPending: (result: ProbeResult) => boolean,
    since = Date.now(),
  ): Promise<ProbeResult> {
    let result = await this.probe();
    for (let delay = 100; isPending(result); delay = Math.min(delay * 2, 2000)) {
      const remaining = since + this.waitMilliseconds - Date.now();
      if (remaining <= 0) break;
      await sleep(Math.min(delay, remaining));
      const next = await this.probe();
      // If a later probe only fails to reach the store, keep the earlier result, which is the store's last real
      // response.
      if (next.outcome !== "unreachable" && next.outcome !== "inconclusive") result = next;
    }
    return result;
  }

  private async probe(send = probeBucket): Promise<ProbeResult> {
    let result: ProbeResult = {
      outcome: "inconclusive",
      detail: "verification needs an S3 key, an endpoint and Signature Version 4",
    };
    for (const target of this.targets) {
      result = await this.probeTarget(target, send);
      if (result.outcome !== "unreachable") break;
    }
    return result;
  }

  /**
   * Probes one address. A store behind a Kubernetes Service is reached through the Driver's port forward, which
   * supplies the endpoint and a local socket.
   */
  private async probeTarget(given: ProbeTarget, send: typeof probeBucket): Promise<ProbeResult> {
    try {
      const target = {
        ...given,
        caBundle: given.caBundle ?? (await connect(this.ctx, this.access.driver).caBundle()),
      };
      const route = await findRoute(this.ctx.connections, this.ctx.drivers.current(this.access.driver));
      if (route === undefined) return await send(target);
      const result = await route.during((folder) =>
        send({ ...target, endpoint: route.endpoint, socketPath: join(folder, socketNames.s3) }),
      );
      return { ...result, detail: route.failure?.detail ?? result.detail };
    } catch (error) {
      if (!(error instanceof CosiError)) throw error;
      return { outcome: "unreachable", detail: error.detail };
    }
  }
}

function addressOf(driver: DriverSettings): string | undefined {
  const service = driver.s3?.service;
  return service ? `http://${serviceHost(service)}` : storeSetting(driver, "endpoint");
}

function failsAuthentication(outcome: ProbeResult["outcome"]): boolean {
  return outcome === "rejected" || outcome === "badSignature";
}
