import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import type { KubernetesClient } from "../../../provider/kubernetes/client";
import { modelName } from "../../../provider/models/objectstorage-v1alpha1/kinds";
import { withoutNodes } from "../../../tools/demo/without-nodes";
import { startLocalStore } from "../../../tools/local/store";
import type { AdminAccess, LocalStore } from "../../../tools/local/store-access";
import { programWithTsNode } from "../programs/program";
import { customResourceDefinitionsProvider } from "../providers";
import { ctx } from "../run";
import { Stack } from "../stack";
import { TokenIssuer } from "../stores/token-issuer";

type Config = Readonly<Record<string, string>>;

/** Garage and an API server with COSI's CRDs, and the stacks of examples/self-service on them. */
export class SelfService {
  readonly #stacks: Stack[] = [];

  private constructor(
    readonly store: LocalStore,
    readonly api: TokenIssuer,
    /** The cluster administrator's. */
    readonly client: KubernetesClient,
    private readonly runsPods: boolean,
  ) {}

  static async start({ runsPods = false } = {}): Promise<SelfService> {
    const store = await startLocalStore("garage");
    const api = await TokenIssuer.start(runsPods, { workloads: runsPods });
    const kubernetes = { kubeconfig: api.plane.kubeconfig };
    await customResourceDefinitionsProvider.create({ kubernetes, model: modelName, owner: "cosi" });
    return new SelfService(store, api, await ctx.clusters.connect(kubernetes), runsPods);
  }

  get garage(): AdminAccess {
    return this.store.admin ?? assert.fail();
  }

  /** The platform's stack, for the teams `shop` and `mail`. @param host - Where the driver reaches Garage. */
  async platform(config: Config, host = "127.0.0.1"): Promise<Stack> {
    const at = (url: string) => `http://${host}:${new URL(url).port}`;
    // Pulumi passes configuration to a program in its environment. The leak check allows that for a variable's value.
    const variables = { KUBECONFIG: this.api.plane.kubeconfig, UNUSED_TOKEN: this.garage.token };
    const stack = await this.#stack("platform", variables, {
      teams: '["shop", "mail"]',
      endpoint: at(this.store.endpoint),
      adminEndpoint: at(this.garage.endpoint),
      ...config,
    });
    // As in the manual, the token is no argument.
    execFileSync(stack.environment.pulumi, ["config", "set", "--secret", "adminToken"], {
      cwd: stack.folder,
      env: stack.environment.env,
      input: this.garage.token,
    });
    return stack;
  }

  /** A stack whose only credential is a token of the team's ServiceAccount. */
  async team(namespace: string, config: Config = {}): Promise<Stack> {
    const stack = await this.#stack(
      "team",
      { KUBECONFIG: await this.kubeconfigOf(namespace) },
      { namespace, ...config },
    );
    stack.registerSecret("Garage's token", this.garage.token);
    return stack;
  }

  async kubeconfigOf(team: string): Promise<string> {
    const path = `/api/v1/namespaces/${team}/serviceaccounts/deployer/token`;
    const { status } = (await this.api.send("POST", path, { spec: {} })) as { status: { token: string } };
    const config = JSON.parse(fs.readFileSync(this.api.plane.kubeconfig, "utf8")) as { users: object[] };
    const users = config.users.map((entry) => ({ ...entry, user: { token: status.token } }));
    const file = join(this.store.folder, `${team}.kubeconfig`);
    fs.writeFileSync(file, JSON.stringify({ ...config, users }), { mode: 0o600 });
    return file;
  }

  async stop(): Promise<void> {
    for (const stack of this.#stacks) await stack.remove();
    await Promise.all([this.store.stop(), this.api.plane.stop()]);
  }

  async #stack(project: string, variables: Config, config: Config): Promise<Stack> {
    const stack = await Stack.create(
      { example: `self-service/${project}` },
      { ...variables, ...programWithTsNode },
    );
    this.#stacks.push(stack);
    if (!this.runsPods) stack.write(withoutNodes + fs.readFileSync(join(stack.folder, "index.ts"), "utf8"));
    const values = Object.entries(config).flatMap((entry) => ["--plaintext", entry.join("=")]);
    await stack.succeed(["config", "set-all", ...values]);
    return stack;
  }
}
