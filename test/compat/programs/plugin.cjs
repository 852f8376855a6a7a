// The plugin's resources, with the version that a generated SDK requests.
const pulumi = require("@pulumi/pulumi");
const { version } = require("pulumi-cosi/package.json");

const create = (type, args) =>
  new pulumi.CustomResource(`cosi:index:${type}`, "plugin", { ...args, reference: undefined }, { version })
    .reference;
const driver = create("Driver", { command: ["cosi-driver-s3"] });
create("BucketAccess", { bucket: create("Bucket", { driver, deletionPolicy: "Delete" }) });
