/** Names that the API server and the legacy service account token cleaner share to track tokens stored in Secrets (KEP-2799). */

/** The date on which the token was last used, in the format '2006-01-02'. */
export const lastUsedLabel = 'kubernetes.io/legacy-token-last-used'
/** The date since which the token is invalid. */
export const invalidSinceLabel = 'kubernetes.io/legacy-token-invalid-since'
/** The ConfigMap in kube-system whose `since` key holds the date on which tracking began. */
export const trackingConfigMap = 'kube-apiserver-legacy-service-account-token-tracking'
