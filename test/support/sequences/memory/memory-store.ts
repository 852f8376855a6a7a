import type { S3Response } from "../stores/s3-request";
import { StoreFront } from "../stores/store-proxy";
import { TestStore, type Backend, type Login } from "../stores/test-store";
import { FakeMinio, fakeProvider } from "./fake-minio";

const subjectOf = (serviceAccount: string) => `system:serviceaccount:${serviceAccount.replace("/", ":")}`;

/** The administrator's access to a fake MinIO. */
export class MemoryStore extends TestStore {
  readonly #minio: FakeMinio;

  private constructor(backend: Backend, front: StoreFront, minio: FakeMinio) {
    const key = { accessKeyId: "fake-administrator", secretAccessKey: "fake-administrator-secret" };
    const server = {
      ...key,
      endpoint: front.endpoint,
      region: "us-east-1",
      local: true,
      stop: () => Promise.resolve(),
    };
    const issuer = {
      url: fakeProvider.issuer,
      token: (account: string) => Promise.resolve(subjectOf(account)),
    };
    super(backend, server, server, front, backend === "minio" ? issuer : undefined);
    this.#minio = minio;
  }

  static override async start(backend: Backend): Promise<MemoryStore> {
    if (backend === "garage") throw new Error("Garage has no fake. Run this sequence on real stores.");
    const minio = new FakeMinio();
    const front = await StoreFront.start(
      (request) => Promise.resolve(minio.answer(request)),
      backend === "minio",
    );
    return new MemoryStore(backend, front, minio);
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
    this.front?.forget();
    return Promise.resolve();
  }

  override snapshot(): () => void {
    const restore = this.#minio.snapshot();
    return () => {
      restore();
      this.front?.forget();
    };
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
