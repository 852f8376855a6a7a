import type { Properties } from "../lifecycle";
import { FakeEngine, ProviderHost } from "../provider-host";

/** A provider as serialized in the state. See the resource class tests. */
const providerText = (file: string): string =>
  `exports.handler = () => require("pulumi-cosi/provider/${file}").provider;`;

/** Kills the provider host during a create, before it responds, so that no state is written. */
export class KilledRun {
  private constructor(
    private readonly engine: FakeEngine,
    private readonly host: ProviderHost,
  ) {}

  static async start(): Promise<KilledRun> {
    const engine = await new FakeEngine().start();
    const host = await ProviderHost.start(engine);
    await host.configure({});
    return new KilledRun(engine, host);
  }

  /**
   * Checks the inputs and starts a create.
   *
   * @param file The provider module, such as `bucket/provider`.
   * @param when Resolves when the host should be killed.
   */
  async createUntil(file: string, inputs: Properties, when: () => Promise<void>): Promise<void> {
    const checked = await this.host.check({}, { ...inputs, __provider: providerText(file) });
    // The kill aborts the call, so there is no result.
    const ended = this.host.create(checked.inputs).catch(() => undefined);
    await when();
    await this.kill();
    await ended;
  }

  async kill(): Promise<void> {
    await this.host.kill();
    this.engine.kill();
  }
}
