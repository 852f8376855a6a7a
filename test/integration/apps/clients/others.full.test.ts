import { applications } from "../../../../tools/applications/table";
import { describeApplications, isBasic } from "../../../support/apps/clients/suite";

describeApplications(
  "seaweedfs",
  applications.filter((application) => !isBasic(application)),
);
