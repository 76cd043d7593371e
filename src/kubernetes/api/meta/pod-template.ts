/** Locates the pod template in workload resources. */
import type { PodTemplateSpec } from '../types/core-v1.js'
import type { KubeObject } from './object.js'

const inSpec = ({ spec }: KubeObject): PodTemplateSpec | undefined => (spec as { template?: PodTemplateSpec } | undefined)?.template

const templates: Readonly<Record<string, (object: KubeObject) => PodTemplateSpec | undefined>> = {
  '/replicationcontrollers': inSpec,
  '/podtemplates': (object) => object['template'] as PodTemplateSpec | undefined,
  'apps/replicasets': inSpec,
  'apps/deployments': inSpec,
  'apps/statefulsets': inSpec,
  'apps/daemonsets': inSpec,
  'batch/jobs': inSpec,
  'batch/cronjobs': ({ spec }) =>
    (spec as { jobTemplate?: { spec?: { template?: PodTemplateSpec } } } | undefined)?.jobTemplate?.spec?.template,
}

/** Returns a function that extracts the pod template from objects of this resource, or undefined if the resource has none. */
export function podTemplateIn({
  group,
  plural,
}: {
  readonly group: string
  readonly plural: string
}): ((object: KubeObject) => PodTemplateSpec | undefined) | undefined {
  return templates[`${group}/${plural}`]
}
