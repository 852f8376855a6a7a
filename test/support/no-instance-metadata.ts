// Mocha loads this first, and the processes that tests start inherit it. Without it, a driver that has no keys would ask
// the instance metadata service of the machine that runs the tests.
process.env["AWS_EC2_METADATA_DISABLED"] = "true";
