/** Maps a resource name or a reference such as 'deployment/web' to the TypeScript type of its objects. */
import type { CustomResourceDefinition } from '../../../kubernetes/api/types/apiextensions-v1.js'
import type { DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../../../kubernetes/api/types/apps-v1.js'
import type { HorizontalPodAutoscaler } from '../../../kubernetes/api/types/autoscaling-v2.js'
import type { CronJob, Job } from '../../../kubernetes/api/types/batch-v1.js'
import type { Lease } from '../../../kubernetes/api/types/coordination-v1.js'
import type {
  ConfigMap,
  Event,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  ResourceQuota,
  Secret,
  Service,
  ServiceAccount,
} from '../../../kubernetes/api/types/core-v1.js'
import type { EndpointSlice } from '../../../kubernetes/api/types/discovery-v1.js'
import type { Ingress, NetworkPolicy } from '../../../kubernetes/api/types/networking-v1.js'
import type { PodDisruptionBudget } from '../../../kubernetes/api/types/policy-v1.js'
import type { ClusterRole, ClusterRoleBinding, Role, RoleBinding } from '../../../kubernetes/api/types/rbac-v1.js'
import type { StorageClass } from '../../../kubernetes/api/types/storage-v1.js'
import type { ApiObject } from '../../../kubernetes/client/resources.js'

/** An object of a kind that has no built-in type. Pass a type argument to have its fields checked. */
export interface Unstructured extends ApiObject {
  // biome-ignore lint/suspicious/noExplicitAny: tests read fields of custom resources without declaring them
  [field: string]: any
}

/** 'deployment/web', with any resource name that kubectl accepts, or the object itself. */
export type ObjectRef =
  | string
  | {
      readonly apiVersion: string
      readonly kind: string
      readonly metadata: { readonly name: string; readonly namespace?: string | undefined }
    }

type BuiltIn = Record<'customresourcedefinition' | 'customresourcedefinitions' | 'crd' | 'crds', CustomResourceDefinition> &
  Record<'daemonset' | 'daemonsets' | 'ds', DaemonSet> &
  Record<'deployment' | 'deployments' | 'deploy', Deployment> &
  Record<'replicaset' | 'replicasets' | 'rs', ReplicaSet> &
  Record<'statefulset' | 'statefulsets' | 'sts', StatefulSet> &
  Record<'horizontalpodautoscaler' | 'horizontalpodautoscalers' | 'hpa', HorizontalPodAutoscaler> &
  Record<'cronjob' | 'cronjobs' | 'cj', CronJob> &
  Record<'job' | 'jobs', Job> &
  Record<'lease' | 'leases', Lease> &
  Record<'configmap' | 'configmaps' | 'cm', ConfigMap> &
  Record<'event' | 'events' | 'ev', Event> &
  Record<'namespace' | 'namespaces' | 'ns', Namespace> &
  Record<'node' | 'nodes' | 'no', Node> &
  Record<'persistentvolume' | 'persistentvolumes' | 'pv', PersistentVolume> &
  Record<'persistentvolumeclaim' | 'persistentvolumeclaims' | 'pvc', PersistentVolumeClaim> &
  Record<'pod' | 'pods' | 'po', Pod> &
  Record<'resourcequota' | 'resourcequotas' | 'quota', ResourceQuota> &
  Record<'secret' | 'secrets', Secret> &
  Record<'service' | 'services' | 'svc', Service> &
  Record<'serviceaccount' | 'serviceaccounts' | 'sa', ServiceAccount> &
  Record<'endpointslice' | 'endpointslices', EndpointSlice> &
  Record<'ingress' | 'ingresses' | 'ing', Ingress> &
  Record<'networkpolicy' | 'networkpolicies' | 'netpol', NetworkPolicy> &
  Record<'poddisruptionbudget' | 'poddisruptionbudgets' | 'pdb', PodDisruptionBudget> &
  Record<'clusterrole' | 'clusterroles', ClusterRole> &
  Record<'clusterrolebinding' | 'clusterrolebindings', ClusterRoleBinding> &
  Record<'role' | 'roles', Role> &
  Record<'rolebinding' | 'rolebindings', RoleBinding> &
  Record<'storageclass' | 'storageclasses' | 'sc', StorageClass>

type Named<Name extends string> = Lowercase<Name> extends keyof BuiltIn ? BuiltIn[Lowercase<Name>] : Unstructured

/** Like NoInfer, which needs TypeScript 5.4. */
type NotInferred<T> = [T][T extends unknown ? 0 : never]

/**
 * The type of the object that a call returns. `get('pod/web')` gives a Pod, `get<Website>('website/home')` a Website, and
 * `get('website/home')` an `Unstructured`, whose fields are `any`. If you pass an object, the result is a `Stored` of its type.
 */
export type ObjectOf<Ref, Given = never> = [Given] extends [never]
  ? Ref extends `${infer Name}/${string}`
    ? Named<Name>
    : Ref extends string
      ? Named<Ref>
      : Stored<Ref>
  : NotInferred<Given>

/** An object whose type does not promise an apiVersion, kind and name, such as a model of client-node. They are checked at run time. */
export type ObjectModel = object & {
  /** The API group and version, such as 'apps/v1'. */
  readonly apiVersion?: string | undefined
  /** The kind, such as 'Deployment'. */
  readonly kind?: string | undefined
  /** Names the object. */
  readonly metadata?: { readonly name?: string | undefined; readonly namespace?: string | undefined } | undefined
}

/**
 * 'TYPE/NAME', with any resource name that kubectl accepts, or an object. Models of `@kubernetes/client-node` work too, but results are
 * JSON, with times as strings. For `cluster.apply()` and `cluster.delete()`, add `apiVersion` and `kind` to the items of its lists.
 */
export type AnyRef = ObjectRef | ObjectModel

/**
 * The object's declared type (an interface, a class, or an alias with an optional `status`), plus the server's metadata. In a model of
 * `@kubernetes/client-node`, times are strings and fields have the API's names. An object literal declares nothing of what the server adds,
 * so it gives `Unstructured`. Pass a type argument to get exactly that type.
 */
export type Stored<T, Given = never> = [Given] extends [never]
  ? T extends unknown
    ? IsDeclared<T> extends true
      ? (T extends Json<T> ? T : Json<T>) & ApiObject
      : Unstructured
    : never
  : NotInferred<Given>

/** The result of get() and patch(). A Scale does not have the type of its object. */
export type ResponseOf<Ref, Given, Subresource> = ObjectOf<
  [Subresource] extends ['scale'] ? (Ref extends string ? Ref : string) : Ref,
  Given
>

/** The results of apply(). Declared types are kept unless the source has text, a file or a List, which can hold any number of objects. */
export type Applied<Source, Given = never> = [Given] extends [never]
  ? NotInferred<EachOf<Source extends readonly unknown[] ? Source : Source[]>>
  : NotInferred<Given>[]

type EachOf<Objects extends readonly unknown[]> =
  true extends MayBeSeveral<Objects[number]> ? Unstructured[] : { -readonly [Index in keyof Objects]: Stored<Objects[Index]> }

type MayBeSeveral<Source> = Source extends { readonly items: unknown } ? true : 'metadata' extends keyof Source ? false : true

/** Whether T is an interface or class, or an alias with an optional status. */
type IsDeclared<T> = string extends keyof T
  ? false
  : 'metadata' extends keyof T
    ? T extends Record<string, unknown>
      ? 'status' extends OptionalKeys<T>
        ? true
        : false
      : true
    : false

type OptionalKeys<T> = { [K in keyof T]-?: undefined extends T[K] ? K : never }[keyof T]

/** A model as the API returns it. */
type Json<T> = T extends Date
  ? string
  : T extends readonly unknown[]
    ? { [Index in keyof T]: Json<T[Index]> }
    : T extends object
      ? { [K in keyof T as ApiName<K>]: Json<T[K]> }
      : T

/** See models.ts. */
type ApiName<K> = K extends `_${infer Name extends 'from' | 'default' | 'enum' | 'int'}`
  ? Name
  : K extends `x_kubernetes_${string}`
    ? Dashed<K>
    : K
type Dashed<K> = K extends `${infer Head}_${infer Tail}` ? `${Head}-${Dashed<Tail>}` : K
