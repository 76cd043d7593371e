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
 * `get('website/home')` an `Unstructured`, whose fields are `any`. If you pass a typed object, the result keeps its type, but its optional
 * fields other than `spec` and `status` become `any`.
 */
export type ObjectOf<Ref, Given = never> = [Given] extends [never]
  ? Ref extends `${infer Name}/${string}`
    ? Named<Name> | InferenceOnly<Given, Name, FromVariable<Given>>
    : Ref extends string
      ? Named<Ref>
      : Editable<DeclaredOf<Ref>>
  : NotInferred<Given>

/**
 * Lets a variable that holds a typed result take another result: `let site = await get(website); site = await get('website/home')`.
 * The first result's type names itself in the field '~result', which no object has. TypeScript infers the second call's type argument
 * from that field.
 */
type FromVariable<Given> = { '~result'?: [Given] }
/** A place from which `Given` is inferred. It adds nothing to a union, because it becomes `never` once `Argument` is known. */
type InferenceOnly<Given, Argument, Shape> = Given extends unknown ? (Argument extends unknown ? never : Shape) : never
interface EditableResult<T> {
  readonly '~result'?: [Editable<T>] | object
}
interface AppliedResult<Objects extends readonly unknown[]> {
  readonly '~result'?: [Applied<Objects>] | object
}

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
 * The object's declared type (an interface, a class, or an alias with an optional `status`), plus the server's metadata. Optional fields
 * are typed as present, although the server may omit them. Undeclared fields and times are `any`. An object literal gives `Unstructured`.
 * Pass a type argument to get exactly that type, for example to delete fields.
 */
export type Stored<T, Given = never> = [Given] extends [never]
  ? T extends unknown
    ? IsDeclared<T> extends true
      ? ApiObject &
          Filled<Omit<T, keyof ApiObject | 'spec' | 'status'>> &
          Identity<T> &
          SpecAndStatus<Filled<Part<T, 'spec'>>, Filled<Part<T, 'status'>>> &
          Declares<T>
      : IsStored<T> extends true
        ? T
        : Unstructured
    : never
  : NotInferred<Given>

/** Like Stored, but a type argument alone gives exactly `Given`, even in a generic function. `T` is then `never`. */
export type Created<T, Given> = Given | Stored<T, Given & (T extends unknown ? unknown : never)>

/** The result of get() and patch(). A Scale does not have the type of its object. */
export type ResponseOf<Ref, Given, Subresource> = ObjectOf<
  [Subresource] extends ['scale'] ? (Ref extends string ? Ref : string) : Ref,
  Given
>

/** The results of apply(). Declared types are kept unless the source has text, a file or a List, which can hold any number of objects. */
export type Applied<Source, Given = never> = [Given] extends [never]
  ?
      | (NotInferred<EachOf<Source extends readonly unknown[] ? Source : Source[]>> & Unstructured[])
      | InferenceOnly<Given, Source, FromVariable<Given> | FromVariable<Given>[]>
  : NotInferred<Given>[] & NotInferred<EarlierResults<Given>>

/** `Given` includes an array only if it was inferred from a variable that holds an earlier result of apply(). See FromVariable. */
type EarlierResults<Given, Earlier = Extract<Given, unknown[]>> = [Earlier] extends [never] ? unknown : Earlier

type EachOf<Objects extends readonly unknown[]> =
  true extends MayBeSeveral<Objects[number]>
    ? unknown
    : ObjectOf<Objects[number]>[] & {
        -readonly [Index in keyof Objects & `${number}` as Unstructured extends ObjectOf<Objects[Index]> ? never : Index]: ObjectOf<
          Objects[Index]
        >
      } & AppliedResult<Objects>

type MayBeSeveral<Source> = Source extends { readonly items: unknown } ? true : 'metadata' extends keyof Source ? false : true

/** Like Stored, for an object that is read in order to change it. Only `any` can be both read without a check and deleted. */
type Editable<T> =
  IsDeclared<T> extends true
    ? ApiObject &
        Loose<Omit<T, keyof ApiObject | 'spec' | 'status'>> &
        Identity<T> &
        SpecAndStatus<Loose<Part<T, 'spec'>>, Loose<Part<T, 'status'>>> &
        Declares<T> &
        EditableResult<T>
    : Unstructured

/** As JSON, with `any` for times and for optional and undeclared fields. */
type Loose<T> = undefined extends T
  ? Unstructured[string]
  : T extends Date | null
    ? Unstructured[string]
    : T extends readonly (infer Item)[]
      ? Loose<Item>[] & { push(...items: Unstructured[string][]): number; unshift(...items: Unstructured[string][]): number }
      : T extends object
        ? { -readonly [K in keyof T as ApiName<K>]: Loose<T[K]> } & (string extends keyof T ? unknown : OtherFields)
        : T

/** Remembers the type that a result came from. No object has this field, and `object` keeps it from affecting assignments. */
interface Declares<T> {
  readonly '~declared'?: [T] | object
}
type DeclaredOf<T> = IsStored<T> extends true ? Extract<T['~declared' & keyof T], [unknown]>[0] : T

/** Any field that a type does not declare. The symbol key distinguishes this from a user's own index signature. */
export interface OtherFields {
  [field: string | symbol]: Unstructured[string]
}

type IsStored<T> = unknown extends T ? false : symbol extends keyof T ? (T extends ApiObject ? true : false) : false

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

/** What T promises beyond ApiObject: a literal kind, or required labels. */
type Identity<T> = {
  -readonly [K in keyof T & keyof ApiObject]: K extends 'metadata' ? Filled<RequiredPart<NonNullable<T[K]>>> : NonNullable<T[K]>
}
type RequiredPart<T> = Omit<T, OptionalKeys<T>>

type Part<T, Field> = Field extends keyof T ? NonNullable<T[Field]> : unknown

/** Both can be replaced as a whole, as before an update(). */
interface SpecAndStatus<Spec, Status> {
  get spec(): Spec
  set spec(value: Unstructured[string])
  get status(): Status
  set status(value: Unstructured[string])
}

/**
 * As JSON, with every field readable without a check, as those of Unstructured are. An array also takes items of the original type. A Date
 * arrives as a string, but is `any`, so that a part of the result still fits the type that it came from.
 */
type Filled<T> = unknown extends T
  ? Unstructured[string]
  : T extends Date
    ? Unstructured[string]
    : T extends readonly (infer Item)[]
      ? Filled<Item>[] & { push(...items: Item[]): number; unshift(...items: Item[]): number }
      : T extends object
        ? { -readonly [K in keyof T as ApiName<K>]-?: Filled<Exclude<T[K], undefined>> } & (string extends keyof T ? unknown : OtherFields)
        : T

/** See models.ts. */
type ApiName<K> = K extends `_${infer Name extends 'from' | 'default' | 'enum' | 'int'}`
  ? Name
  : K extends `x_kubernetes_${string}`
    ? Dashed<K>
    : K
type Dashed<K> = K extends `${infer Head}_${infer Tail}` ? `${Head}-${Dashed<Tail>}` : K
