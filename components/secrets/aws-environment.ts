export { awsEnvironment } from "./extra-keys";
