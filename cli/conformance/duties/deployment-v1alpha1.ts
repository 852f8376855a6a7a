import { recommendationSection, type Duty } from "../duty";

/**
 * The duties of a driver of the Deployment Interface. What its text leaves to the proto that it refers to, or to a
 * decision, names that in the place of a section.
 * Source: its requirements, section 13.
 */
export const deploymentDuties: readonly Duty[] = [
  {
    id: "DEP-001",
    title: "Both services are served at the same endpoint, and each deployment has a unique id",
    level: "MUST",
    section: "RPC Interface; Connectivity",
  },
  {
    id: "DEP-006",
    title: "A missing, unknown or unsupported authentication_type returns INVALID_ARGUMENT",
    level: "MUST",
    section: "proto (AuthenticationType); Error Scheme",
  },
  {
    id: "DEP-007",
    title: "The driver name is a domain name of at most 63 characters",
    level: "MUST",
    section: "proto (DriverGetInfoResponse)",
  },
  {
    id: "DEP-014",
    title: "The optional status RPC reports existing deployments and returns NOT_FOUND for others",
    level: "MAY",
    section: "requirements, section 4 (a later form of the proto)",
  },
  {
    id: "DEP-020",
    title: "Access can be granted again after a revoke, with the same or another name",
    level: "MUST",
    section: "Deployment Lifecycle",
  },
  {
    id: "DEP-021",
    title: "Create is idempotent, also after the driver restarts",
    level: "MUST",
    section: "DriverCreateDeployment; Timeouts",
  },
  {
    id: "DEP-022",
    title: "A create with an existing name and different parameters returns ALREADY_EXISTS",
    level: "MUST",
    section: "CreateDeployment Errors",
  },
  {
    id: "DEP-023",
    title: "Create never adopts a resource that the driver did not create",
    level: "SHOULD",
    section: recommendationSection,
  },
  {
    id: "DEP-024",
    title: "Delete returns OK, and should also do so when repeated",
    level: "MUST",
    section: "proto (DriverDeleteDeployment)",
  },
  {
    id: "DEP-025",
    title: "The name identifies an account, and grant is idempotent",
    level: "MUST",
    section: "proto (DriverGrantDeploymentAccess); Timeouts",
  },
  {
    id: "DEP-026",
    title: "Each account has credentials of its own, never the administrator's or another account's",
    level: "SHOULD",
    section: recommendationSection,
  },
  {
    id: "DEP-027",
    title: "Revoke removes the account's access and affects no other account",
    level: "MUST",
    section: "proto (DriverRevokeDeploymentAccess); Timeouts",
  },
  {
    id: "DEP-032",
    title: "Unknown parameters are rejected, and contexts accept the parameters of create and grant",
    level: "SHOULD",
    section: recommendationSection,
  },
  {
    id: "DEP-037",
    title: "Concurrent calls succeed or return ABORTED",
    level: "SHOULD",
    section: "Error Scheme",
  },
  {
    id: "DEP-041",
    title: "Oversized request fields return INVALID_ARGUMENT, and responses are within the size limits",
    level: "MUST",
    section: "Size Limits",
  },
  {
    id: "DEP-043",
    title: "A missing REQUIRED field returns INVALID_ARGUMENT",
    level: "MUST",
    section: "REQUIRED vs. OPTIONAL; Error Scheme",
  },
  {
    id: "DEP-044",
    title: "Grant returns an account_id and at least one credential",
    level: "MUST",
    section: "REQUIRED vs. OPTIONAL",
  },
  {
    id: "DEP-046",
    title: "Delete and revoke work without their optional contexts",
    level: "MUST",
    section: "REQUIRED vs. OPTIONAL",
  },
  {
    id: "DEP-051",
    title: "A call that timed out can be retried",
    level: "MUST",
    section: "Timeouts",
  },
  {
    id: "DEP-052",
    title: "Every call returns a canonical gRPC status; errors have a message and no details",
    level: "MUST",
    section: "Error Scheme",
  },
  {
    id: "DEP-056",
    title: "Invalid values return INVALID_ARGUMENT, and unsupported ones OUT_OF_RANGE",
    level: "MUST",
    section: "Error Scheme; CreateDeployment Errors",
  },
  {
    id: "DEP-060",
    title: "Missing permissions return PERMISSION_DENIED, and invalid secrets UNAUTHENTICATED",
    level: "MUST",
    section: "Error Scheme",
  },
  {
    id: "DEP-066",
    title: "Keys of secrets consist of alphanumerics, dash, underscore and dot, and are documented",
    level: "MUST",
    section: "Secrets Requirements",
  },
  {
    id: "DEP-071",
    title: "The driver listens on the socket it is given and serves the contract nowhere else",
    level: "MUST",
    section: "Connectivity; Security",
  },
  {
    id: "DEP-075",
    title: "Deployment_ENDPOINT is read, and unix:///path/x.sock is served",
    level: "MUST",
    section: "Environment Variables; Deployment_ENDPOINT",
  },
  {
    id: "DEP-076",
    title: "A misconfigured driver fails fast and replaces no file or socket in use",
    level: "SHOULD",
    section: "Available Services; Deployment_ENDPOINT",
  },
  {
    id: "DEP-077",
    title: "The driver creates no files next to its socket and needs none of the caller's",
    level: "MUST",
    section: "Filesystem",
  },
  {
    id: "DEP-079",
    title: "The driver keeps running when idle and shuts down cleanly",
    level: "MUST",
    section: "Operational Recommendations",
  },
  {
    id: "DEP-081",
    title: "The log goes to stdout or stderr only, and has no credential",
    level: "SHOULD",
    section: "Logging",
  },
  {
    id: "DEP-083",
    title: "All RPCs are implemented, and unknown ones return UNIMPLEMENTED",
    level: "SHOULD",
    section: "Deployment Lifecycle; Available Services",
  },
  {
    id: "DEP-084",
    title: "An image has a documented format and shares no namespace; resource needs are documented",
    level: "SHOULD",
    section: "Supervised Lifecycle Management; Namespaces; Resource Requirements",
  },
];
