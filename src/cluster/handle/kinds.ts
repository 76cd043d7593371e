/** Maps a resource name or a reference such as 'deployment/web' to the TypeScript type of its objects. */
import type { CustomResourceDefinition } from '../../api/types/apiextensions-v1.js'
import type { DaemonSet, Deployment, ReplicaSet, StatefulSet } from '../../api/types/apps-v1.js'
import type { HorizontalPodAutoscaler } from '../../api/types/autoscaling-v2.js'
import type { CronJob, Job } from '../../api/types/batch-v1.js'
import type { Lease } from '../../api/types/coordination-v1.js'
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
} from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import type { Ingress, NetworkPolicy } from '../../api/types/networking-v1.js'
import type { PodDisruptionBudget } from '../../api/types/policy-v1.js'
import type { ClusterRole, ClusterRoleBinding, Role, RoleBinding } from '../../api/types/rbac-v1.js'
import type { StorageClass } from '../../api/types/storage-v1.js'
import type { ApiObject } from '../../client/resources.js'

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

/** `Given` if the caller passed a type argument, otherwise the type that `Ref` names. */
export type ObjectOf<Ref, Given = never> = [Given] extends [never]
  ? Ref extends `${infer Name}/${string}`
    ? Named<Name>
    : Ref extends string
      ? Named<Ref>
      : Unstructured
  : NotInferred<Given>
