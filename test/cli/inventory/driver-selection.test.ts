import assert from "node:assert/strict";
import { selectDriver } from "../../../cli/inventory/stack-driver";

describe("the store that inventory selects", () => {
  const amazon = { path: "shop/dev/amazon", properties: { s3: { region: "eu-west-1" } } };
  const minio = { path: "shop/dev/minio", properties: { s3: { endpoint: "https://minio.example.com" } } };
  const flags = {
    help: false,
    states: [],
    cluster: {},
    driver: undefined,
    json: false,
    adopt: undefined,
  } as const;
  const shell = { AWS_REGION: "us-east-1" };

  it("is that of the variables if they configure Amazon S3, which a state uses", () => {
    assert.equal(selectDriver([amazon, minio], flags, shell), undefined);
  });

  it("is that of the Driver otherwise", () => {
    assert.deepEqual(selectDriver([minio], flags, shell)?.s3, minio.properties.s3);
    assert.deepEqual(selectDriver([amazon], flags, {})?.s3, amazon.properties.s3);
    assert.deepEqual(selectDriver([amazon], { ...flags, driver: "amazon" }, shell)?.s3, amazon.properties.s3);
  });
});
