import { status } from "@grpc/grpc-js";
import {
  AuthenticationType,
  DriverGrantBucketAccessRequest,
  S3SignatureVersion,
} from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { isDriverName } from "../../../provider/contracts/driver-name";
import type { Check, Problem, Verdict } from "../check";
import type { Exchange } from "../exchange";
import {
  expectInvalid,
  expectOk,
  firstOfEachRpc,
  problem,
  recommended,
  throwIfUnanswered,
  verdict,
} from "../expectations";
import { InconclusiveError } from "../inconclusive";
import { authenticationTypeNames } from "../tested-contract";

/** Invalid values of authentication_type. */
const meaninglessTypes = [0, 3];

/** Builds an enum value that the generated types do not allow. */
function authenticationTypeOf(number: number): AuthenticationType {
  const tagOfField3 = 0x18;
  return DriverGrantBucketAccessRequest.decode(Uint8Array.of(tagOfField3, number)).authenticationType;
}

export const wireChecks: readonly Check[] = [
  {
    ids: { cosi: "GRPC-001", deployment: "DEP-001" },
    run: async (context) => {
      const info = await context.getInfo();
      // Reuse the run's first create: another bucket would be left behind if deletes fail.
      const created = context.exchanges.filter(({ rpc }) => rpc === context.contract.rpcs.create.name).at(-1);
      if (created === undefined) throw new InconclusiveError("no create request could be sent");
      const served = (exchange: Exchange): Problem | undefined =>
        exchange.code === status.UNIMPLEMENTED
          ? problem(exchange, "an answer other than UNIMPLEMENTED: the RPC is REQUIRED")
          : undefined;
      const missing = [served(info), served(created)];
      if (missing.some((found) => found !== undefined)) return verdict(missing);
      throwIfUnanswered(info);
      if (created.late) throwIfUnanswered(created);
      if (created.code === undefined) throw new InconclusiveError(`${created.sent}: ${created.answered}`);
      return verdict([expectOk(info, "the driver reports its name")]);
    },
  },
  {
    ids: { cosi: "GRPC-003", deployment: "DEP-001" },
    last: true,
    recordsOnly: true,
    run: ({ exchanges, created: { creates }, contract }): Verdict => {
      const answered = exchanges.filter(({ code, lost }) => code === status.OK && lost === undefined);
      const unreadable = answered.filter(({ reply }) => reply === undefined);
      const broken = answered.filter(({ invalidUtf8 }) => invalidUtf8);
      const withoutId = creates.filter(({ reply }) => reply?.bucketId === "");
      const problems = [
        ...firstOfEachRpc(unreadable, "a reply message that can be decoded"),
        ...firstOfEachRpc(broken, "strings in UTF-8: a strict caller cannot read this reply"),
        ...firstOfEachRpc(withoutId, `a ${contract.objectId} that is not empty`),
      ];
      const reason = `no ${contract.rpcs.create.name} returned a valid response`;
      return problems.length === 0 && creates.length === 0 ? { is: "skipped", reason } : verdict(problems);
    },
  },
  {
    ids: { cosi: "GRPC-003" },
    needs: ["bucket"],
    last: true,
    run: async (context) => {
      const created = await context.create(context.bucketFields());
      const problems: Problem[] = [];
      const type = created.reply?.bucketInfo?.type;
      const grantsS3 = context.replies.grants.some(({ credentials }) => credentials.has("s3"));
      if (type?.$case === "s3") {
        if (type.value.region === "") problems.push(problem(created, "bucket_info.s3.region is set"));
        if (type.value.signatureVersion === S3SignatureVersion.UnknownSignature) {
          problems.push(problem(created, "bucket_info.s3.signature_version is set, 2 for S3V4"));
        }
      }
      if (created.reply === undefined || type !== undefined || !grantsS3)
        return verdict(problems.map(recommended));
      const wanted = "bucket_info with s3.region and s3.signature_version: the driver grants S3 credentials";
      return verdict([recommended(problem(created, wanted))]);
    },
  },
  {
    ids: { cosi: "GRPC-006", deployment: "DEP-006" },
    needs: ["access"],
    run: async (context) => {
      const { bucketId } = await context.bucket();
      const fields = context.accessFields(bucketId);
      const problems: (Problem | undefined)[] = [];
      for (const type of meaninglessTypes) {
        const rejected = await context.grant({ ...fields, authenticationType: authenticationTypeOf(type) });
        problems.push(
          expectInvalid(rejected, authenticationTypeNames, `authentication_type ${type} is not valid`),
        );
      }
      problems.push(expectOk(await context.grant(fields), "a rejected grant leaves no account behind"));
      const other =
        fields.authenticationType === AuthenticationType.Key
          ? AuthenticationType.IAM
          : AuthenticationType.Key;
      const offered = await context.grant({
        ...context.accessFields(bucketId),
        authenticationType: other,
      });
      if (offered.code !== status.OK) {
        problems.push(
          expectInvalid(offered, authenticationTypeNames, "the authentication type is not supported"),
        );
      }
      return verdict(problems);
    },
  },
  {
    ids: { cosi: "GRPC-007", deployment: "DEP-007" },
    run: async (context) => {
      const info = await context.getInfo();
      const { reply } = info;
      if (reply === undefined) throw new InconclusiveError(`not run: ${info.rpc} returned ${info.answered}`);
      const rule =
        "a name that starts and ends alphanumeric, at most 63 characters, labels split by single dots";
      if (!isDriverName(reply.name)) return verdict([problem(info, rule)]);
      if (reply.name.includes(".")) return verdict([]);
      const wanted = "(SHOULD) a name that contains the company's name and the driver's: two labels or more";
      return { is: "suspect", problems: [problem(info, wanted)] };
    },
  },
  {
    ids: { cosi: "GRPC-117", deployment: "DEP-083" },
    last: true,
    run: async (context) => {
      const { rpcs } = context.contract;
      const path = rpcs.create.path.replace(rpcs.create.name, "DriverConformanceCheck");
      const unknown = await context.method(path);
      const problems: Problem[] = [];
      if (unknown.code !== status.UNIMPLEMENTED) {
        const answered = unknown.lost ?? `code ${unknown.code ?? "none"}`;
        problems.push({ sent: path, answered, wanted: "UNIMPLEMENTED (12): no contract has this method" });
      }
      const offered = new Set(
        context.exchanges.filter(({ code }) => code === status.OK).map(({ rpc }) => rpc),
      );
      const missing = new Map(
        context.exchanges
          .filter(({ rpc, code }) => code === status.UNIMPLEMENTED && !offered.has(rpc))
          // The status RPC is optional.
          .filter(({ rpc }) => rpc !== rpcs.status.name)
          .map((exchange) => [exchange.rpc, exchange]),
      );
      for (const exchange of missing.values()) {
        problems.push(problem(exchange, "a driver SHOULD implement all RPCs of the service"));
      }
      return verdict(problems);
    },
  },
];
