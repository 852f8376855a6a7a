import type { DriverReference } from "../../provider/driver/reference";
import type { ConnectionSettings } from "../../provider/driver/settings";
import { alwaysOkDriver } from "./cosi-v1alpha1";
import { translatingDriver } from "./cosi-v1alpha2";
import { FakeDriver } from "./fake-driver";
import { Lifecycle, type Properties } from "./lifecycle";
import { driverReference, quickSettings } from "./settings";
import { StrictDriver } from "./strict-driver";
import { toDeploymentNames, withBucketPropertyNames } from "./bucket-property-names";
import {
  bucketAccessProvider as accessProvider,
  bucketProvider,
  deploymentAccessProvider,
  deploymentProvider,
} from "./providers";

/**
 * A contract with the same structure as cosi.v1alpha1. Tests are written once in COSI terms and run against
 * each contract. Paths and properties are translated automatically; `translate` converts expected text.
 */
export interface ContractUnderTest {
  readonly name: "cosi.v1alpha1" | "cosi.v1alpha2" | "deployment.v1alpha1";
  /** The resources, with the input and output names of `Bucket` and `BucketAccess`. */
  readonly bucket: Lifecycle;
  readonly access: Lifecycle;
  /** The provider modules for Pulumi's provider host. */
  readonly providers: { readonly bucket: string; readonly access: string };
  /** Translates properties to the contract's public names. */
  readonly named: (properties: Properties) => Properties;
  readonly endpointVariable: "COSI_ENDPOINT" | "Deployment_ENDPOINT";
  /** A fake driver with no handlers. */
  readonly silentDriver: () => FakeDriver;
  readonly alwaysOkDriver: (name?: string) => FakeDriver;
  readonly strictDriver: (name?: string) => StrictDriver;
  readonly settings: (endpoint: string) => ConnectionSettings;
  readonly driverReference: (endpoint: string, changes?: Partial<DriverReference>) => DriverReference;
  /** Translates a cosi.v1alpha1 RPC path. */
  readonly onWire: (path: string) => string;
  /** Translates text from cosi.v1alpha1 terms. */
  readonly translate: <Text extends string | RegExp>(text: Text) => Text;
  /** Selects this contract's requirement IDs for a test title. */
  readonly ids: (cosi: string, deployment: string) => string;
  /** Whether credential entries are driver-defined and stored unchanged. */
  readonly credentialsAreFree: boolean;
  /** Reads a credential from the outputs of an access, by its key in the driver's `s3` entry. */
  readonly credential: (outputs: Properties, key: string) => unknown;
}

/** Maps credential keys to BucketAccess outputs. */
const s3Outputs: Partial<Record<string, string>> = {
  accessKeyID: "accessKeyId",
  accessSecretKey: "accessSecretKey",
  endpoint: "endpoint",
  region: "region",
};

const cosi: ContractUnderTest = {
  name: "cosi.v1alpha1",
  bucket: new Lifecycle(bucketProvider),
  access: new Lifecycle(accessProvider),
  providers: { bucket: "bucket/provider", access: "bucket-access/provider" },
  named: (properties) => properties,
  endpointVariable: "COSI_ENDPOINT",
  silentDriver: () => new FakeDriver(),
  alwaysOkDriver,
  strictDriver: (name) => new StrictDriver(name),
  settings: quickSettings,
  driverReference,
  onWire: (path) => path,
  translate: (text) => text,
  ids: (ids) => ids,
  credentialsAreFree: false,
  credential: (outputs, key) => {
    const output = s3Outputs[key];
    if (output !== undefined) return outputs[output];
    return (outputs["granted"] as { secrets: Properties } | null)?.secrets[key] ?? null;
  },
};

const cosiV1alpha2: ContractUnderTest = {
  ...cosi,
  name: "cosi.v1alpha2",
  silentDriver: translatingDriver,
  alwaysOkDriver: (name) => alwaysOkDriver(name, translatingDriver()),
  strictDriver: (name) => new StrictDriver(name, translatingDriver()),
  settings: (endpoint) => quickSettings(endpoint, "cosi.v1alpha2"),
  driverReference: (endpoint, changes) =>
    driverReference(endpoint, { contract: "cosi.v1alpha2", ...changes }),
  onWire: (path) => path.replace("/cosi.v1alpha1.", "/sigs.k8s.io.cosi.v1alpha2."),
};

const ofDeployments = (path: string): string =>
  path.replace("/cosi.v1alpha1.", "/deployment.v1alpha1.").replace("Bucket", "Deployment");

const deployment: ContractUnderTest = {
  name: "deployment.v1alpha1",
  bucket: new Lifecycle(withBucketPropertyNames(deploymentProvider)),
  access: new Lifecycle(withBucketPropertyNames(deploymentAccessProvider)),
  providers: { bucket: "deployment/provider", access: "deployment-access/provider" },
  named: toDeploymentNames,
  endpointVariable: "Deployment_ENDPOINT",
  silentDriver: () => new FakeDriver(ofDeployments),
  alwaysOkDriver: (name) => alwaysOkDriver(name, new FakeDriver(ofDeployments)),
  strictDriver: (name) => new StrictDriver(name, new FakeDriver(ofDeployments)),
  settings: (endpoint) => quickSettings(endpoint, "deployment.v1alpha1"),
  driverReference: (endpoint, changes) =>
    driverReference(endpoint, { contract: "deployment.v1alpha1", ...changes }),
  onWire: ofDeployments,
  translate: toDeploymentTerms,
  ids: (_cosi, ids) => ids,
  credentialsAreFree: true,
  credential: ({ credentials }, key) =>
    (credentials as Partial<Record<string, Properties>> | null)?.["s3"]?.[key] ?? null,
};

/** For tests that are specific to one contract. */
export const contractsUnderTest = { cosi, deployment };

/**
 * Defines a suite for each contract.
 *
 * @param timeout Per test, in milliseconds. Defaults to the run's timeout.
 */
export function forEachContract(
  title: string,
  tests: (contract: ContractUnderTest) => void,
  timeout?: number,
): void {
  defineSuites(Object.values(contractsUnderTest), title, tests, timeout);
}

/** Adds cosi.v1alpha2, for a suite whose fake uses names as IDs and returns only the credentials of S3. */
export function forAllContracts(
  title: string,
  tests: (contract: ContractUnderTest) => void,
  timeout?: number,
): void {
  defineSuites([...Object.values(contractsUnderTest), cosiV1alpha2], title, tests, timeout);
}

function defineSuites(
  contracts: readonly ContractUnderTest[],
  title: string,
  tests: (contract: ContractUnderTest) => void,
  timeout?: number,
): void {
  for (const contract of contracts) {
    describe(`${title} (${contract.name})`, function () {
      if (timeout !== undefined) this.timeout(timeout);
      tests(contract);
    });
  }
}

function toDeploymentTerms<Text extends string | RegExp>(text: Text): Text;
function toDeploymentTerms(text: string | RegExp): string | RegExp {
  if (text instanceof RegExp) return new RegExp(toDeploymentTerms(text.source), text.flags);
  return text
    .replaceAll("its objects", "its contents")
    .replaceAll("COSI_ENDPOINT", "Deployment_ENDPOINT")
    .replaceAll("bucket", "deployment")
    .replaceAll("Bucket", "Deployment")
    .replaceAll("cosi\\.v1alpha1", "deployment\\.v1alpha1")
    .replaceAll("cosi.v1alpha1", "deployment.v1alpha1");
}
