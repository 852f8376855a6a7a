// Command bucket-operator runs the ObjectBucketClaim controller that Rook and NooBaa embed. It forwards the
// controller's calls as JSON to a provisioner in the test process, which operates on the store.
//
// Usage: bucket-operator <kubeconfig> <provisioner name> <URL of the provisioner>
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"

	"github.com/kube-object-storage/lib-bucket-provisioner/pkg/apis/objectbucket.io/v1alpha1"
	"github.com/kube-object-storage/lib-bucket-provisioner/pkg/provisioner"
	"github.com/kube-object-storage/lib-bucket-provisioner/pkg/provisioner/api"
	"k8s.io/client-go/tools/clientcmd"
)

// request and response match test/support/models/controller-mode/fake-rook-provisioner.ts.
type request struct {
	BucketName       string            `json:"bucketName"`
	UserID           string            `json:"userId"`
	Parameters       map[string]string `json:"parameters,omitempty"`
	AdditionalConfig map[string]string `json:"additionalConfig,omitempty"`
}

type response struct {
	Endpoint        v1alpha1.Endpoint `json:"endpoint"`
	AdditionalState map[string]string `json:"additionalState"`
	AccessKeyID     string            `json:"accessKeyId"`
	SecretAccessKey string            `json:"secretAccessKey"`
}

const userKey = "cephUser"

type forwarder struct{ url string }

func (f forwarder) GenerateUserID(claim *v1alpha1.ObjectBucketClaim, bucket *v1alpha1.ObjectBucket) (string, error) {
	if bucket != nil {
		return bucket.Spec.AdditionalState[userKey], nil
	}
	return "obc-" + string(claim.UID), nil
}

func (f forwarder) Provision(options *api.BucketOptions) (*v1alpha1.ObjectBucket, error) {
	return f.bind("provision", options)
}

func (f forwarder) Grant(options *api.BucketOptions) (*v1alpha1.ObjectBucket, error) {
	return f.bind("grant", options)
}

func (f forwarder) Delete(bucket *v1alpha1.ObjectBucket) error { return f.release("delete", bucket) }

func (f forwarder) Revoke(bucket *v1alpha1.ObjectBucket) error { return f.release("revoke", bucket) }

func (f forwarder) bind(method string, options *api.BucketOptions) (*v1alpha1.ObjectBucket, error) {
	bound, err := f.call(method, request{
		BucketName:       options.BucketName,
		UserID:           options.UserID,
		Parameters:       options.Parameters,
		AdditionalConfig: options.ObjectBucketClaim.Spec.AdditionalConfig,
	})
	if err != nil {
		return nil, err
	}
	keys := &v1alpha1.AccessKeys{AccessKeyID: bound.AccessKeyID, SecretAccessKey: bound.SecretAccessKey}
	return &v1alpha1.ObjectBucket{Spec: v1alpha1.ObjectBucketSpec{Connection: &v1alpha1.Connection{
		Endpoint:        &bound.Endpoint,
		Authentication:  &v1alpha1.Authentication{AccessKeys: keys},
		AdditionalState: bound.AdditionalState,
	}}}, nil
}

func (f forwarder) release(method string, bucket *v1alpha1.ObjectBucket) error {
	_, err := f.call(method, request{
		BucketName: bucket.Spec.Endpoint.BucketName,
		UserID:     bucket.Spec.AdditionalState[userKey],
	})
	return err
}

func (f forwarder) call(method string, input request) (output response, err error) {
	body, err := json.Marshal(input)
	if err != nil {
		return output, err
	}
	reply, err := http.Post(f.url+"/"+method, "application/json", bytes.NewReader(body))
	if err != nil {
		return output, err
	}
	defer reply.Body.Close()
	if body, err = io.ReadAll(reply.Body); err != nil {
		return output, err
	}
	if reply.StatusCode != http.StatusOK {
		return output, fmt.Errorf("%s failed: %s", method, body)
	}
	err = json.Unmarshal(body, &output)
	return output, err
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: bucket-operator <kubeconfig> <provisioner name> <URL of the provisioner>")
	}
	config, err := clientcmd.BuildConfigFromFlags("", os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	// The default of five requests per second would only slow the tests down.
	config.QPS, config.Burst = 100, 100
	const allNamespaces = ""
	operator, err := provisioner.NewProvisioner(config, os.Args[2], forwarder{os.Args[3]}, allNamespaces)
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(operator.RunWithContext(context.Background()))
}
