/**
 * Start with the resource that you declare. Its constructor takes the inputs that are listed beside it.
 *
 * | To declare | Resource | Inputs |
 * |---|---|---|
 * | The connection to a store | {@link Driver} | {@link DriverArgs}, {@link S3StoreArgs}, {@link PostgresServerArgs} |
 * | A bucket, a key and a Secret | {@link AppBucket} | {@link AppBucketArgs}, {@link BucketSettings}, {@link BucketAccessRotation} |
 * | Another key and Secret for a bucket | {@link AppBucketAccess} | {@link AppBucketAccessArgs} |
 * | A database, a login and a Secret | {@link AppDatabase} | {@link AppDatabaseArgs}, {@link DatabaseSettings} |
 * | Another login and Secret for a database | {@link AppDatabaseAccess} | {@link AppDatabaseAccessArgs} |
 * | Several Secrets in one Pod | {@link podInputs} | {@link PodInputsOptions} |
 * | A bucket and a key without Kubernetes | {@link Bucket}, {@link BucketAccess} | {@link BucketArgs}, {@link BucketAccessArgs} |
 * | A database and a login without Kubernetes | {@link Deployment}, {@link DeploymentAccess} | {@link DeploymentArgs}, {@link DeploymentAccessArgs} |
 * | COSI's classes, claims and accesses | {@link objectstorage} | |
 * | Rook's object bucket claims | {@link objectbucket} | |
 * | The Deployment Interface's requests | {@link deployment} | |
 *
 * @packageDocumentation
 */
export * from "./components/app";
// The reference describes a shared type in the first namespace that exports it.
export * as objectstorage from "./components/objectstorage";
export * as deployment from "./components/deployment";
export * as objectbucket from "./components/objectbucket";
/** @group Frozen models */
export * as cosi20200227 from "./components/cosi20200227";
/** @group Frozen models */
export * as cosi20200708 from "./components/cosi20200708";
export * from "./core";
