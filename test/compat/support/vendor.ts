import { S3AddressingStyle_Style as Style } from "../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import { CertificateAuthority } from "../../support/certificate-authority";
import { VendorDriver } from "../../support/cosi-v1alpha2";

export interface VendorSnapshot {
  readonly buckets: readonly string[];
  /** The access key of each account, by its ID. */
  readonly accounts: Readonly<Record<string, string>>;
}

/** A fake of a vendor's driver whose buckets and accounts can be saved and restored. Each contract has its own IDs. */
export class Vendor {
  private constructor(private readonly driver: VendorDriver) {}

  static async start(): Promise<Vendor> {
    const driver = new VendorDriver();
    driver.s3 = {
      ...driver.s3,
      endpoint: "https://s3.example.com",
      addressingStyle: { style: Style.VIRTUAL },
    };
    driver.certificateAuthority = new CertificateAuthority().cert;
    await driver.fake.start();
    return new Vendor(driver);
  }

  get environment(): Record<string, string> {
    return { COSI_ENDPOINT: this.driver.fake.endpoint };
  }

  capture(): VendorSnapshot {
    return { buckets: [...this.driver.buckets], accounts: Object.fromEntries(this.driver.accounts) };
  }

  restore({ buckets, accounts }: VendorSnapshot): void {
    for (const bucket of buckets) this.driver.buckets.add(bucket);
    for (const [id, key] of Object.entries(accounts)) this.driver.accounts.set(id, key);
  }

  inventory(): string[] {
    const { buckets, accounts } = this.capture();
    return [
      ...buckets.map((id) => `bucket ${id}`),
      ...Object.keys(accounts).map((id) => `user ${id}`),
    ].sort();
  }

  stop(): void {
    this.driver.fake.stop();
  }
}
