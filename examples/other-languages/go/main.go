package main

import (
	"example.com/pulumi-cosi/sdk/go/cosi"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi/config"
)

func main() {
	pulumi.Run(func(ctx *pulumi.Context) error {
		cfg := config.New(ctx, "")

		// Reads the administrator's key from STORE_ACCESS_KEY_ID and STORE_SECRET_ACCESS_KEY.
		store, err := cosi.NewDriver(ctx, "store", &cosi.DriverArgs{
			S3: &cosi.S3StoreArgsArgs{
				Endpoint:           pulumi.String(cfg.Require("endpoint")),
				CredentialsFromEnv: pulumi.String("STORE"),
			},
		})
		if err != nil {
			return err
		}

		photos, err := cosi.NewAppBucket(ctx, "photos", &cosi.AppBucketArgs{
			Namespace:      pulumi.String("default"),
			Driver:         store.Reference,
			BucketName:     pulumi.String(cfg.Require("bucketName")),
			DeletionPolicy: cosi.DeletionPolicyDelete,
			Rotation:       &cosi.BucketAccessRotationArgs{Trigger: pulumi.String(cfg.Require("keyVersion"))},
		})
		if err != nil {
			return err
		}

		thumbnails, err := cosi.NewAppBucket(ctx, "thumbnails", &cosi.AppBucketArgs{
			Namespace:      pulumi.String("default"),
			Driver:         store.Reference,
			DeletionPolicy: cosi.DeletionPolicyDelete,
		})
		if err != nil {
			return err
		}

		thumbnailer, err := cosi.NewAppBucketAccess(ctx, "thumbnailer", &cosi.AppBucketAccessArgs{
			Bucket:     photos,
			AccessMode: cosi.AccessModeRo,
			AdditionalBuckets: []cosi.AdditionalAppBucketArgs{
				{Bucket: thumbnails, AccessMode: cosi.AccessModeRw},
			},
		})
		if err != nil {
			return err
		}

		ctx.Export("bucket", photos.BucketName)
		ctx.Export("secretName", photos.SecretName)
		ctx.Export("thumbnailerSecretName", thumbnailer.SecretName)
		ctx.Export("secretAccessKey", photos.SecretAccessKey)
		return nil
	})
}
