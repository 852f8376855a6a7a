import { directions, testV1alpha2 } from "../../../support/drivers/changing-contract";

describe("the bundled driver with contract cosi.v1alpha2, on MinIO", () => {
  testV1alpha2("minio", [directions.back]);
});
