/** The bindings of the two 2020 models. A class that the program only names gets default values. */
import { fieldAt, stringAt } from "../provider/kubernetes/fields";
import { contentOf, type ContentInputs } from "../provider/models/cosi-2020-02/content-state";
import {
  backendNameOf,
  bucketOf,
  isBrownfield,
  type RequestInputs,
} from "../provider/models/cosi-2020-07/request-state";
import { isRecord, readList, readRecord } from "../provider/util/values";
import { store } from "./fake-backend";
import type { ResourceMock } from "./resource-mock";

export const contentBinding: ResourceMock = ({ given }) => {
  const inputs = given as object as ContentInputs;
  const { bucketClass, bucketClassName, provisioner = null, requestProtocol, isManaged } = inputs;
  const found = {
    name: bucketClassName,
    provisioner,
    supportedProtocols: [requestProtocol],
    accessMode: "rw",
    releasePolicy: "Retain",
    // Without a driver, only a static class can be used.
    bucketIdentifier: isManaged ? null : { bucketName: bucketClassName },
    secretRef: isManaged ? null : { namespace: "default", name: bucketClassName },
    parameters: {},
  };
  return { id: contentOf(inputs), ...(bucketClass ? {} : { bucketClass: found }) };
};

export const bucketRequestBinding: ResourceMock = ({ given, backend }) => {
  const inputs = given as object as RequestInputs;
  const { bucketClass, bucketClassName, protocol } = inputs;
  const id = bucketOf(inputs);
  if (isBrownfield(inputs)) return { id, bucketClass: null };
  const provisioner = bucketClass?.provisioner ?? inputs.provisioner ?? "";
  backend.proposalBuckets.set(id, { provisioner, protocol, bucketName: backendNameOf(inputs) });
  const found = {
    name: bucketClassName ?? "default",
    provisioner,
    protocol,
    releasePolicy: "Retain",
    anonymousAccessMode: "private",
    additionalPermittedNamespaces: [],
    parameters: {},
  };
  return { id, ...(bucketClass ? {} : { bucketClass: found }) };
};

export const adminBucket: ResourceMock = ({ given, backend }) => {
  const id = stringAt(given, "name") ?? "";
  const namespaces = readList(given["permittedNamespaces"]);
  backend.proposalBuckets.set(id, {
    provisioner: stringAt(given, "provisioner") ?? "",
    protocol: stringAt(given, "protocol") ?? "s3",
    bucketName: stringAt(given, "protocolFields", "bucketName") ?? id,
  });
  return {
    id,
    permitted: namespaces.map((entry) => ({
      uid: backend.uid(fieldAt(entry, "name")),
      ...readRecord(entry),
    })),
    onDelete: "keeps the bucket and its data",
  };
};

export const accessRequestBinding: ResourceMock = ({ given, backend, uid }) => {
  const instance = stringAt(given, "bucketInstance") ?? "";
  const { protocol = "s3", bucketName = instance, ...bucket } = backend.proposalBuckets.get(instance) ?? {};
  const found = {
    name: given["accessClassName"],
    provisioner: stringAt(given, "provisioner") ?? stringAt(bucket, "provisioner"),
    protocol,
    policyActions: null,
    parameters: {},
  };
  const request = { namespace: stringAt(given, "request", "namespace"), name: instance };
  return {
    id: uid,
    accessUid: uid,
    bucketId: bucketName,
    bucketInfo: null,
    protocolFields: { bucketName, endpoint: store.endpoint, region: store.region },
    ...(isRecord(given["accessClass"]) ? {} : { accessClass: found }),
    ...(isRecord(given["bucketRequest"]) ? {} : { bucketRequest: request }),
  };
};
