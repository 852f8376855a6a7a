import type * as pulumi from "@pulumi/pulumi";
import type { CaSecretArgs, S3SecretArgs, S3ServiceArgs } from "./s3-service";

/**
 * A PostgreSQL server that the bundled `deployment-driver-postgres` manages.
 *
 * @example
 * ```ts
 * new cosi.Driver("postgres", { postgres: { host: "db.example.com", credentialsFromEnv: "DB" } });
 * ```
 */
export interface PostgresServerArgs {
  /**
   * Name or address of the server itself, not of a pooler. Required unless `service` is set.
   *
   * @default none
   */
  host?: pulumi.Input<string>;
  /**
   * Port of the server.
   *
   * @default 5432
   */
  port?: pulumi.Input<number>;
  /**
   * Reaches a server inside a cluster through the API server's port forwarding. Cannot be combined with `host` or `port`.
   *
   * @default none
   */
  service?: pulumi.Input<PostgresServiceArgs>;
  /**
   * `verify-full`, `verify-ca`, `require` or `disable`, as in libpq.
   *
   * @default "verify-full"
   */
  sslMode?: pulumi.Input<string>;
  /**
   * Path of a PEM file with the certificate authorities of the server. Workloads receive them too.
   *
   * @default The authorities that Node.js trusts.
   */
  caFile?: pulumi.Input<string>;
  /**
   * The same as PEM text of up to 100 KB, such as the output of another resource. Cannot be combined with `caFile`.
   *
   * @default none
   */
  caBundle?: pulumi.Input<string>;
  /**
   * The Kubernetes Secret that holds the same. It is read in each run that connects to the server, and `pulumi up --refresh`
   * passes a renewed CA on to the workloads. Cannot be combined with `caFile` or `caBundle`.
   *
   * @default none
   */
  caFromSecret?: pulumi.Input<CaSecretArgs>;
  /**
   * The administrator, a role with `CREATEDB` and `CREATEROLE`.
   *
   * @default The user in `credentialsFromEnv` or `credentialsFromSecret`.
   */
  user?: pulumi.Input<string>;
  /**
   * The password of `user`. Always secret in the state.
   *
   * @default none
   */
  password?: pulumi.Input<string>;
  /**
   * The administrator's TLS certificate as PEM text. With it, a password is optional. Workloads never receive it,
   * so `pg_hba.conf` must accept passwords for all other roles. After you renew it, run `pulumi up`, because
   * `pulumi destroy` uses the stored one.
   *
   * @default The certificate in `credentialsFromSecret`, if any.
   */
  clientCertificate?: pulumi.Input<string>;
  /**
   * The private key of `clientCertificate` as PEM text, without a passphrase. Always secret in the state.
   *
   * @default none
   */
  clientKey?: pulumi.Input<string>;
  /**
   * Sends the passwords of new logins instead of their hashes, as Neon requires. The server may then log them. Requires
   * `verify-full`, or `verify-ca` with a private CA.
   *
   * @default false
   */
  sendPlainPasswords?: pulumi.Input<boolean>;
  /**
   * Prefix of the environment variables that hold the credentials: with `DB`, they are `DB_USER` and `DB_PASSWORD`. The
   * variables are read in each run and never stored.
   *
   * @default none
   */
  credentialsFromEnv?: pulumi.Input<string>;
  /**
   * The Kubernetes Secret that holds the credentials. It is read in each run, and its values are never stored.
   *
   * @default none
   */
  credentialsFromSecret?: pulumi.Input<PostgresSecretArgs>;
  /**
   * The host that workloads receive, such as a pooler's.
   *
   * @default `host`, or the address of `service`
   */
  clientHost?: pulumi.Input<string>;
  /**
   * The port that workloads receive. Set it if `port` is that of a tunnel.
   *
   * @default `port`, or that of `service`
   */
  clientPort?: pulumi.Input<number>;
  /**
   * The TLS mode that workloads receive. It can also be `prefer` or `allow`.
   *
   * @default `sslMode`
   */
  clientSslMode?: pulumi.Input<string>;
  /**
   * Extensions that databases may declare although PostgreSQL does not mark them as trusted, such as `vector`. They are
   * installed with the administrator's rights.
   *
   * @default none
   */
  allowedExtensions?: pulumi.Input<pulumi.Input<string>[]>;
}

/** The Service of a primary server inside a cluster. Workloads receive its address, `<name>.<namespace>.svc`. */
export interface PostgresServiceArgs extends Omit<S3ServiceArgs, "port" | "adminPort" | "scheme"> {
  /** Number or name of the Service's port. */
  port: pulumi.Input<number | string>;
}

/** A Secret with the credentials of a server's administrator. With `service`, it is in the Service's cluster. */
export interface PostgresSecretArgs extends Pick<
  S3SecretArgs,
  "namespace" | "name" | "kubeconfig" | "context"
> {
  /**
   * The key that holds the role's name. Cannot be combined with `user`.
   *
   * @default "username"
   */
  userKey?: pulumi.Input<string>;
  /**
   * The key that holds the password.
   *
   * @default "password"
   */
  passwordKey?: pulumi.Input<string>;
  /**
   * The key that holds the administrator's TLS certificate. With one, the password is optional.
   *
   * @default "tls.crt", if the Secret has no password or `clientKeyKey` is set
   */
  clientCertificateKey?: pulumi.Input<string>;
  /**
   * The key that holds the certificate's private key.
   *
   * @default "tls.key"
   */
  clientKeyKey?: pulumi.Input<string>;
}
