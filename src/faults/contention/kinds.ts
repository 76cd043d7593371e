/** The kinds of objects for which clients compete. The API model gives each object one string value, which each kind maps to a field. */
import type { ReplicaSet } from '../../kubernetes/api/types/apps-v1.js'
import type { ConfigMap, PersistentVolumeClaim, Pod, PodTemplate, Service } from '../../kubernetes/api/types/core-v1.js'
import {
  type ApiObject,
  configMaps,
  controllerRevisions,
  leases,
  persistentVolumeClaims,
  pods,
  type ResourceType,
  replicaSets,
  resourceType,
  services,
} from '../../kubernetes/client/resources.js'
import { workloadLabel } from '../vocabulary.js'

export interface ContestedKind<T extends ApiObject = ApiObject> {
  readonly resource: ResourceType<T>
  /** Returns the fields, apart from `metadata`, of an object with this value. `round` is the round's id, which is unique in the cluster. */
  fieldsOf(value: string, round: string): object
  readValue(object: T): string
  /** The JSON pointer at which a patch appends to the value. */
  readonly appendPath?: string
  /** Whether a controller may mark the object for deletion. */
  readonly mayBeCollected?: boolean
}

const kind = <T extends ApiObject>(definition: ContestedKind<T>): ContestedKind<T> => definition

/** No container is ever started, so the image need not exist. */
const container = { name: 'main', image: 'troupe.local/none' }
export const serviceAccountName = 'contention'

export const configMapData = kind<ConfigMap>({
  resource: configMaps,
  fieldsOf: (value) => ({ data: { value } }),
  readValue: ({ data }) => data?.['value'] ?? '',
})

export const templateArguments = kind({
  resource: resourceType<PodTemplate>('v1', 'podtemplates', 'PodTemplate'),
  fieldsOf: (value) => ({ template: { spec: { containers: [{ ...container, args: [value] }] } } }),
  readValue: ({ template }) => template?.spec?.containers[0]?.args?.join('') ?? '',
  appendPath: '/template/spec/containers/0/args/-',
})

export const leaseHolder = kind({
  resource: leases,
  fieldsOf: (holderIdentity) => ({ spec: { holderIdentity } }),
  readValue: ({ spec }) => spec?.holderIdentity ?? '',
})

/** Nothing else creates this kind in the namespace, so the clients have its quota to themselves. */
export const revisionNumber = kind({
  resource: controllerRevisions,
  fieldsOf: (value) => ({ revision: Number(value), data: {} }),
  readValue: ({ revision }) => String(revision),
})

/** No scheduler takes these pods, and they are bound only to nodes that do not exist. */
export const podNode = kind<Pod>({
  resource: pods,
  fieldsOf: () => ({
    spec: {
      schedulerName: 'none',
      serviceAccountName,
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 0,
      containers: [container],
    },
  }),
  readValue: ({ spec }) => spec?.nodeName ?? '',
})

/** The value is the Service's node port. If it is empty, the API server allocates a port. */
export const nodePort = kind<Service>({
  resource: services,
  fieldsOf: (value) => ({ spec: { type: 'NodePort', ports: [{ port: 80, nodePort: Number(value) }] } }),
  readValue: ({ spec }) => String(spec?.ports?.[0]?.nodePort),
})

export const clusterAddress = kind<Service>({
  resource: services,
  fieldsOf: (clusterIP) => ({ spec: { clusterIP, ports: [{ port: 80 }] } }),
  readValue: ({ spec }) => spec?.clusterIP ?? '',
})

/** The value is `spec.replicas`. The template has the pod spec of `podNode`, so the pods are never scheduled. */
export const replicaCount = kind<ReplicaSet>({
  resource: replicaSets,
  fieldsOf: (value, round) => {
    const labels = { [workloadLabel]: round }
    const template = { metadata: { labels }, ...podNode.fieldsOf('', round) }
    return { spec: { replicas: Number(value), selector: { matchLabels: labels }, template } }
  },
  readValue: ({ spec }) => String(spec?.replicas),
})

export const claimVolume = kind<PersistentVolumeClaim>({
  resource: persistentVolumeClaims,
  fieldsOf: (_, storageClassName) => ({
    spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
  }),
  readValue: ({ spec }) => spec?.volumeName ?? '',
})
