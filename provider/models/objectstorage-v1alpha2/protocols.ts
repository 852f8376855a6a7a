// OS2-022: v1alpha2 says `GCS`, where v1alpha1 and this package's arguments say `GCP`.

export const servedProtocol = (protocol: unknown): unknown => (protocol === "GCP" ? "GCS" : protocol);

export const ownProtocol = (protocol: unknown): unknown => (protocol === "GCS" ? "GCP" : protocol);
