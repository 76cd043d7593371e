/** The objects that the tour creates. */
import type { Deployment } from '../../../../kubernetes/api/types/apps-v1.js'
import type { Job } from '../../../../kubernetes/api/types/batch-v1.js'
import type { Pod, Service } from '../../../../kubernetes/api/types/core-v1.js'
import type { PodDisruptionBudget } from '../../../../kubernetes/api/types/policy-v1.js'
import { type ApiObject, resourceType } from '../../../../kubernetes/client/resources.js'

export const namespace = 'default'
/** A namespace that the tour deletes. */
export const shortLived = 'brief'
/** Longer than the reaction bound in tour.ts, so that a terminating pod's stale ready endpoint is detected. */
const graceSeconds = 12

export const budgets = resourceType<PodDisruptionBudget & ApiObject>('policy/v1', 'poddisruptionbudgets', 'PodDisruptionBudget')
/** A resource type for creating Bindings and Evictions. */
export const subresource = (apiVersion: string, kind: string) => resourceType<ApiObject>(apiVersion, 'pods', kind)

export const deployment = (name: string, where: string, replicas: number, image: string): Deployment & ApiObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name, namespace: where },
  spec: {
    replicas,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: {
        terminationGracePeriodSeconds: graceSeconds,
        containers: [{ name: 'main', image, command: ['sleep', 'infinity'] }],
      },
    },
  },
})

export const service: Service & ApiObject = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web', namespace },
  spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
}

export const job: Job & ApiObject = {
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name: 'batch', namespace },
  spec: {
    completions: 3,
    parallelism: 2,
    template: { spec: { restartPolicy: 'Never', containers: [{ name: 'once', image: 'busybox:1', command: ['true'] }] } },
  },
}

/** A standalone pod. `owner` becomes its controller reference. */
export function pod(name: string, more: { owner?: ApiObject; cpu?: string; node?: string } = {}): Pod & ApiObject {
  const { owner, cpu, node } = more
  const reference = owner && {
    apiVersion: owner.apiVersion ?? '',
    kind: owner.kind ?? '',
    name: owner.metadata.name,
    uid: owner.metadata.uid ?? '',
    controller: true,
  }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, labels: { app: name }, ...(reference ? { ownerReferences: [reference] } : {}) },
    spec: {
      terminationGracePeriodSeconds: 3,
      ...(node ? { nodeSelector: { 'kubernetes.io/hostname': node } } : {}),
      containers: [
        { name: 'main', image: 'busybox:1', command: ['sleep', 'infinity'], ...(cpu ? { resources: { requests: { cpu } } } : {}) },
      ],
    },
  }
}

/** A pod that the Service selects. It runs but never becomes ready, because nothing sets its readiness gate. */
export const neverReady: Pod & ApiObject = {
  ...pod('never-ready'),
  metadata: { name: 'never-ready', namespace, labels: { app: 'web' } },
  spec: {
    ...pod('never-ready').spec,
    readinessGates: [{ conditionType: 'example.com/never' }],
    containers: pod('').spec?.containers ?? [],
  },
}

export const budget: PodDisruptionBudget & ApiObject = {
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name: 'web', namespace },
  spec: { minAvailable: 1, selector: { matchLabels: { app: 'web' } } },
}

export const configMap = (name: string, more: Partial<ApiObject['metadata']> = {}, data: Record<string, string> = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace, ...more },
  data,
})
