import type { S3Response } from "../stores/s3-request";
import type { AdminCall } from "../stores/minio-accounts";
import { StoreProxy } from "../stores/store-proxy";
import { TestStore, type Backend, type Login } from "../stores/test-store";
import { FakeMinio, fakeProvider } from "./fake-minio";

const subjectOf = (serviceAccount: string) => `system:serviceaccount:${serviceAccount.replace("/", ":")}`;

/** The administrator's access to a fake MinIO. */
export class MemoryStore extends TestStore {
  readonly #minio: FakeMinio;

  private constructor(backend: Backend, proxy: StoreProxy, minio: FakeMinio) {
    const key = { accessKeyId: "fake-administrator", secretAccessKey: "fake-administrator-secret" };
    const server = {
      ...key,
      endpoint: proxy.endpoint,
      region: "us-east-1",
      local: true,
      stop: () => Promise.resolve(),
    };
    const issuer = {
      url: fakeProvider.issuer,
      token: (account: string) => Promise.resolve(subjectOf(account)),
    };
    super(backend, server, server, proxy, backend === "minio" ? issuer : undefined);
    this.#minio = minio;
  }

  static override async start(backend: Backend): Promise<MemoryStore> {
    if (backend === "garage") throw new Error("Garage has no fake. Run this sequence on real stores.");
    const minio = new FakeMinio();
    const proxy = await StoreProxy.start(
      (request) => Promise.resolve(minio.answer(request)),
      backend === "minio",
    );
    return new MemoryStore(backend, proxy, minio);
  }

  /** The secret key of each account. */
  get passwords(): ReadonlyMap<string, string> {
    return this.#minio.passwords;
  }

  override accounts(): Promise<string[]> {
    return Promise.resolve(this.#minio.users);
  }

  override openSession(roleArn: string, serviceAccount: string): Promise<Login | undefined> {
    const session = { accessKeyId: "", secretAccessKey: "", sessionToken: subjectOf(serviceAccount) };
    return Promise.resolve(roleArn === fakeProvider.roleArn ? session : undefined);
  }

  override deleteAccount(accessKey: string): Promise<void> {
    this.#minio.deleteUser(accessKey);
    return Promise.resolve();
  }

  override clear(): Promise<void> {
    this.#minio.clear();
    this.proxy?.forget();
    return Promise.resolve();
  }

  override snapshot(): () => void {
    const restore = this.#minio.snapshot();
    return () => {
      restore();
      this.proxy?.forget();
    };
  }

  protected override adminCall(...[method, route, query, body]: Parameters<AdminCall>): Promise<string> {
    const url = `/minio/admin/v3/${route}?${new URLSearchParams(query).toString()}`;
    const reply = this.#minio.answer({ method, url, headers: {}, body: Object.values(body ?? {}).join() });
    if (reply.status !== 200) throw new Error(`${method} ${url} returned ${String(reply.body)}`);
    return Promise.resolve(String(reply.body));
  }

  protected override send(
    key: Login | undefined,
    method: string,
    url: string,
    body = "",
    headers = {},
  ): Promise<S3Response> {
    const reply =
      key === undefined
        ? this.#minio.answer({ method, url, headers, body })
        : this.#minio.answerUser(key, method, url);
    return Promise.resolve({ status: reply.status, body: String(reply.body) });
  }
}
