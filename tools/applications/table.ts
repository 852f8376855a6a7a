import type { Application, Client } from "./application";

const pip = (name: string): Client => ({ package: name, environment: "applications" });

const lines = (...each: string[]): string => each.join("\n");

const folderUrl = "s3://$BUCKET_NAME/${BUCKET_PREFIX}";

const pythonFolderUrl = `folder = f"s3://{os.environ['BUCKET_NAME']}/{os.getenv('BUCKET_PREFIX', '')}"`;

/** The clients of docs/applications.md and of test/integration/apps/clients. */
export const applications: readonly Application[] = [
  {
    name: "awscli",
    title: "AWS CLI",
    client: pip("awscli"),
    language: "sh",
    write: `aws s3 cp data.csv "${folderUrl}data.csv"`,
    read: `aws s3 cp "${folderUrl}data.csv" -`,
  },
  {
    name: "barman",
    title: "Barman",
    client: pip("barman"),
    language: "sh",
    setup: `archive="${folderUrl}postgres"`,
    prepare: "WAL_FILE=000000010000000000000001; cp data.csv $WAL_FILE",
    write: lines(
      `barman-cloud-check-wal-archive "$archive" db`,
      `barman-cloud-wal-archive "$archive" db "$WAL_FILE"`,
    ),
    read: `barman-cloud-wal-restore "$archive" db "$WAL_FILE" restored`,
    print: "cat restored",
    note:
      "With a `prefix`, Barman 3.20 also needs `allowBucketListing: true`, because it calls `HeadBucket`. " +
      "See also the [CloudNativePG recipe](../examples/charts/README.md#cloudnativepg).",
  },
  {
    name: "boto3",
    title: "boto3",
    client: { package: "boto3", environment: "moto" },
    language: "python",
    setup: lines(
      "import os, boto3",
      `s3 = boto3.client("s3")`,
      `bucket, key = os.environ["BUCKET_NAME"], os.getenv("BUCKET_PREFIX", "") + "data.csv"`,
    ),
    write: `s3.upload_file("data.csv", bucket, key)`,
    read: `print(s3.get_object(Bucket=bucket, Key=key)["Body"].read())`,
  },
  {
    name: "delta",
    title: "Delta Lake",
    client: pip("deltalake"),
    language: "python",
    setup: lines("import os, deltalake, pyarrow.csv", pythonFolderUrl),
    write: `deltalake.write_deltalake(folder + "events", pyarrow.csv.read_csv("data.csv"), mode="overwrite")`,
    // With to_pyarrow_table(), Python sometimes aborts at exit, after a successful read.
    read: lines(
      `query = deltalake.QueryBuilder().register("events", deltalake.DeltaTable(folder + "events"))`,
      `print(query.execute("SELECT * FROM events").read_all())`,
    ),
  },
  {
    name: "duckdb",
    title: "DuckDB",
    client: { tool: "duckdb" },
    needs: "`CREATE SECRET` with the endpoint",
    inputs: { secretKeys: { S3_HOST: "hostPort", S3_SSL: "ssl" } },
    language: "sh",
    setup: lines(
      `secret="LOAD httpfs; CREATE SECRET (TYPE s3,`,
      "  KEY_ID getenv('AWS_ACCESS_KEY_ID'), SECRET getenv('AWS_SECRET_ACCESS_KEY'),",
      `  REGION '$AWS_REGION', ENDPOINT '$S3_HOST', USE_SSL $S3_SSL, URL_STYLE 'path')"`,
    ),
    write: `duckdb -c "$secret; COPY (FROM 'data.csv') TO '${folderUrl}data.parquet'"`,
    read: `duckdb -c "$secret; FROM '${folderUrl}*.parquet'"`,
    note: "Without `ENDPOINT`, DuckDB sends its requests to Amazon S3.",
  },
  {
    name: "litestream",
    title: "Litestream",
    client: { tool: "litestream" },
    needs: "`endpoint` in the replica's URL",
    language: "sh",
    setup: `replica="${folderUrl}app?endpoint=$AWS_ENDPOINT_URL_S3&region=$AWS_REGION"`,
    prepare: `python -c 'import sqlite3; sqlite3.connect("app.db", isolation_level=None).execute("CREATE TABLE " + open("data.csv").read().split()[1] + " (a)")'`,
    write: `litestream replicate -once app.db "$replica"`,
    read: `litestream restore -o restored.db "$replica"`,
    print: `python -c 'import sqlite3; print(*sqlite3.connect("restored.db").iterdump())'`,
  },
  {
    name: "obstore",
    title: "obstore",
    client: pip("obstore"),
    language: "python",
    setup: lines("import os, pathlib, obstore", pythonFolderUrl, "store = obstore.store.from_url(folder)"),
    write: `store.put("data.csv", pathlib.Path("data.csv"))`,
    read: `print(bytes(store.get("data.csv").bytes()))`,
  },
  {
    name: "opentofu",
    title: "OpenTofu state",
    client: { tool: "tofu" },
    needs: "path style and `skip_*` in the backend",
    withoutDelete: { deletePrefixes: ["app.tfstate.tflock"] },
    language: "sh",
    setup: lines(
      "cat > backend.tf <<EOF",
      "terraform {",
      `  backend "s3" {`,
      `    bucket                      = "$BUCKET_NAME"`,
      '    key                         = "${BUCKET_PREFIX}app.tfstate"',
      '    workspace_key_prefix        = "${BUCKET_PREFIX}workspaces"',
      "    use_lockfile                = true",
      "    use_path_style              = $S3_FORCE_PATH_STYLE",
      "    skip_credentials_validation = true",
      "    skip_region_validation      = true",
      "    skip_requesting_account_id  = true",
      "  }",
      "}",
      "EOF",
      "tofu init",
    ),
    prepare: `echo 'output "data" { value = file("data.csv") }' > main.tf`,
    write: "tofu apply -auto-approve",
    read: "tofu output",
    note:
      "Without the `skip_*` settings, OpenTofu calls Amazon STS. An `ro` key cannot lock, so plan with `-lock=false`. " +
      "`deletePrefixes` here covers the lock of the default workspace.",
  },
  {
    name: "polars",
    title: "Polars",
    client: pip("polars"),
    language: "python",
    setup: lines("import os, polars", pythonFolderUrl),
    write: `polars.read_csv("data.csv").write_parquet(folder + "data.parquet")`,
    read: `print(polars.read_parquet(folder + "*.parquet"))`,
  },
  {
    name: "pulumi",
    title: "Pulumi state",
    client: { tool: "pulumi" },
    needs: "path style in the backend's URL",
    withoutDelete: { deletePrefixes: ["state/.pulumi/locks/"] },
    language: "sh",
    setup: `export PULUMI_BACKEND_URL="${folderUrl}state?s3ForcePathStyle=$S3_FORCE_PATH_STYLE"`,
    prepare: lines(
      "export PULUMI_SKIP_UPDATE_CHECK=true PULUMI_HIDE_NOTIFICATIONS=true PULUMI_CONFIG_PASSPHRASE=test",
      `printf 'name: app\\nruntime: yaml\\n' > Pulumi.yaml; STACK=$(tail -n 1 data.csv)`,
    ),
    write: lines(`pulumi stack init "$STACK"`, "pulumi refresh --yes"),
    read: "pulumi stack ls",
    note: "Set `PULUMI_CONFIG_PASSPHRASE` from a Secret of your own. To contact only the store, install the project's language host and plugins in the image, and set `PULUMI_SKIP_UPDATE_CHECK` and `PULUMI_HIDE_NOTIFICATIONS` to `true`.",
  },
  {
    name: "pyarrow",
    title: "pyarrow",
    client: pip("pyarrow"),
    withPrefix: { allowBucketListing: true },
    language: "python",
    setup: lines("import os, pyarrow.csv, pyarrow.dataset as ds", pythonFolderUrl),
    write: lines(
      `table = pyarrow.csv.read_csv("data.csv")`,
      `ds.write_dataset(table, folder + "events", format="parquet", existing_data_behavior="overwrite_or_ignore")`,
    ),
    read: `print(ds.dataset(folder + "events").to_table())`,
    note: "pyarrow calls `HeadBucket` before it writes a dataset. If Ceph 16 rejects an upload with status 411, set `AWS_REQUEST_CHECKSUM_CALCULATION=when_required`.",
  },
  {
    name: "rclone",
    title: "rclone",
    client: { tool: "rclone" },
    needs: "the `rclone` layout",
    inputs: { secretLayouts: ["rclone"] },
    language: "sh",
    setup: lines(
      `export RCLONE_CONFIG="$SECRET_DIR/rclone.conf"`,
      `if [ -n "$BUCKET_PREFIX" ]; then remote=prefix:; else remote=bucket:; fi`,
    ),
    write: "rclone copy data.csv $remote",
    read: "rclone cat $remote",
    note: "Without the layout, rclone tries to create the bucket, which the key may not do.",
  },
  {
    name: "restic",
    title: "restic",
    client: { tool: "restic" },
    needs: "the endpoint in the repository's URL",
    withoutDelete: { deletePrefixes: ["locks/"] },
    language: "sh",
    setup: 'export RESTIC_REPOSITORY="s3:$AWS_ENDPOINT_URL_S3/$BUCKET_NAME/$BUCKET_PREFIX"',
    prepare: "export RESTIC_PASSWORD=test",
    write: lines("restic cat config > /dev/null || restic init", "restic backup data.csv", "restic check"),
    read: "restic --no-lock dump latest data.csv",
    note:
      "Set `RESTIC_PASSWORD` from a Secret of your own. An `ro` key needs `--no-lock`. " +
      "See also the [backup recipe](recipes.md#backups-with-a-key-that-cannot-delete).",
  },
  {
    name: "s5cmd",
    title: "s5cmd",
    client: { tool: "s5cmd" },
    language: "sh",
    write: `s5cmd cp data.csv "${folderUrl}data.csv"`,
    read: `s5cmd cat "${folderUrl}data.csv"`,
  },
];
