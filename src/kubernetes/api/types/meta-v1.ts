/** Kubernetes' meta/v1 as TypeScript sees it. Made by test/generators/api-types.mjs; do not edit. */

export interface APIGroup { apiVersion?: string | undefined; kind?: string | undefined; name: string; preferredVersion?: GroupVersionForDiscovery | undefined; serverAddressByClientCIDRs?: ServerAddressByClientCIDR[] | undefined; versions: GroupVersionForDiscovery[] }
export interface APIGroupList { apiVersion?: string | undefined; groups: APIGroup[]; kind?: string | undefined }
export interface APIResource { categories?: string[] | undefined; group?: string | undefined; kind: string; name: string; namespaced: boolean; shortNames?: string[] | undefined; singularName: string; storageVersionHash?: string | undefined; verbs: string[]; version?: string | undefined }
export interface APIResourceList { apiVersion?: string | undefined; groupVersion: string; kind?: string | undefined; resources: APIResource[] }
export interface APIVersions { apiVersion?: string | undefined; kind?: string | undefined; serverAddressByClientCIDRs: ServerAddressByClientCIDR[]; versions: string[] }
export interface Condition { lastTransitionTime: string; message: string; observedGeneration?: number | bigint | undefined; reason: string; status: string; type: string }
export interface DeleteOptions { apiVersion?: string | undefined; dryRun?: string[] | undefined; gracePeriodSeconds?: number | bigint | undefined; ignoreStoreReadErrorWithClusterBreakingPotential?: boolean | undefined; kind?: string | undefined; orphanDependents?: boolean | undefined; preconditions?: Preconditions | undefined; propagationPolicy?: string | undefined }
export interface FieldSelectorRequirement { key: string; operator: string; values?: string[] | undefined }
export interface GroupResource { group: string; resource: string }
export interface GroupVersionForDiscovery { groupVersion: string; version: string }
export interface LabelSelector { matchExpressions?: LabelSelectorRequirement[] | undefined; matchLabels?: Record<string, string> | undefined }
export interface LabelSelectorRequirement { key: string; operator: string; values?: string[] | undefined }
export interface ListMeta { continue?: string | undefined; remainingItemCount?: number | bigint | undefined; resourceVersion?: string | undefined; selfLink?: string | undefined; shardInfo?: ShardInfo | undefined }
export interface ManagedFieldsEntry { apiVersion?: string | undefined; fieldsType?: string | undefined; fieldsV1?: Record<string, unknown> | undefined; manager?: string | undefined; operation?: string | undefined; subresource?: string | undefined; time?: string | undefined }
export interface ObjectMeta { annotations?: Record<string, string> | undefined; creationTimestamp?: string | undefined; deletionGracePeriodSeconds?: number | bigint | undefined; deletionTimestamp?: string | undefined; finalizers?: string[] | undefined; generateName?: string | undefined; generation?: number | undefined; labels?: Record<string, string> | undefined; managedFields?: ManagedFieldsEntry[] | undefined; name: string; namespace?: string | undefined; ownerReferences?: OwnerReference[] | undefined; resourceVersion?: string | undefined; selfLink?: string | undefined; uid?: string | undefined }
export interface OwnerReference { apiVersion: string; blockOwnerDeletion?: boolean | undefined; controller?: boolean | undefined; kind: string; name: string; uid: string }
export interface Preconditions { resourceVersion?: string | undefined; uid?: string | undefined }
export interface ServerAddressByClientCIDR { clientCIDR: string; serverAddress: string }
export interface ShardInfo { selector: string }
export interface Status { apiVersion: string; code?: number | undefined; details?: StatusDetails | undefined; kind: string; message?: string | undefined; metadata: ListMeta; reason?: string | undefined; status?: string | undefined }
export interface StatusCause { field?: string | undefined; message?: string | undefined; reason?: string | undefined }
export interface StatusDetails { causes?: StatusCause[] | undefined; group?: string | undefined; kind?: string | undefined; name?: string | undefined; retryAfterSeconds?: number | undefined; uid?: string | undefined }
export interface WatchEvent { object: unknown; type: string }
