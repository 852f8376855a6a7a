import {
  GetOpenIDConnectProviderCommand,
  type IAMClient,
  ListOpenIDConnectProvidersCommand,
} from "@aws-sdk/client-iam";
import { DriverError } from "../../../common/driver-error";
import type { Trust } from "../../core/trust";

/**
 * The trust policy of a role. SeaweedFS accepts the form of AWS, but then rejects every token. It cannot compare the
 * audience of a Kubernetes token, which is a list, so it accepts every client ID of the provider.
 *
 * @param providerArn - for AWS and Ceph.
 */
export function trustPolicy({ issuer, audience, subject }: Trust, providerArn?: string): string {
  const provider = providerName(issuer);
  const StringEquals =
    providerArn === undefined
      ? { "oidc:sub": subject }
      : { [`${provider}:sub`]: subject, [`${provider}:aud`]: audience };
  return JSON.stringify({
    Version: "2012-10-17",
    Statement: [
      {
        Effect: "Allow",
        Principal: { Federated: providerArn ?? issuer },
        Action: ["sts:AssumeRoleWithWebIdentity"],
        Condition: { StringEquals },
      },
    ],
  });
}

/** Returns the ARN of the issuer's provider. @throws DriverError `failed-precondition` if it would reject the tokens. */
export async function findProvider(iam: IAMClient, { issuer, audience }: Trust): Promise<string> {
  const { OpenIDConnectProviderList = [] } = await iam.send(new ListOpenIDConnectProvidersCommand({}));
  const suffix = `:oidc-provider/${providerName(issuer).replace(/\/$/, "")}`;
  const arn = OpenIDConnectProviderList.find(({ Arn }) => Arn?.replace(/\/$/, "").endsWith(suffix))?.Arn;
  if (arn !== undefined) {
    const { ClientIDList = [] } = await iam.send(
      new GetOpenIDConnectProviderCommand({ OpenIDConnectProviderArn: arn }),
    );
    if (ClientIDList.includes(audience)) return arn;
  }
  throw new DriverError(
    "failed-precondition",
    `the store has no OpenID Connect provider for ${issuer} with the client ID "${audience}"`,
    { advice: "register it, or correct S3_DRIVER_OIDC_ISSUER and S3_DRIVER_OIDC_AUDIENCE" },
  );
}

function providerName(issuer: string): string {
  return issuer.replace("https://", "");
}
