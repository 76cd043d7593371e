/** The objects that install an operator, in the order of installation. */

import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import type { Settings } from '../options.js'
import { invalidOption } from '../options.js'
import { objectId } from '../requests.js'
import { operatorContainer, operatorNode, podSpecOf } from './pod-template.js'

export interface Release {
  /** For objects that name none. */
  readonly namespace: string
  /** Manifests that do not contain the operator. They are ready before the chart is installed. */
  readonly prerequisites: readonly Unstructured[]
  readonly preInstall: readonly Unstructured[]
  readonly objects: readonly Unstructured[]
  readonly postInstall: readonly Unstructured[]
  /** One of `objects`. */
  readonly deployment: Unstructured
  readonly replicas: number
}

const replicasMax = 5

export const releaseNamespace = ({ namespace, deployment }: Settings): string => namespace ?? deployment?.split('/')[0] ?? 'default'

/** The items of an annotation such as helm.sh/hook. */
export const hookList = ({ metadata }: Unstructured, key: string): string[] =>
  String(metadata.annotations?.[`helm.sh/${key}`] ?? '').match(/[\w-]+/g) ?? []

/** As Helm orders them: by weight, then by name. */
function hooksOf(objects: readonly Unstructured[], event: string): Unstructured[] {
  const weight = (hook: Unstructured): number => Number(hookList(hook, 'hook-weight')[0]) || 0
  const hooks = objects.filter((object) => hookList(object, 'hook').includes(event))
  return hooks.sort((a, b) => weight(a) - weight(b) || a.metadata.name.localeCompare(b.metadata.name))
}

/** `chart` is the rendered chart, if there is one. Throws 'InvalidOption' unless exactly one Deployment is the operator. */
export function planRelease(settings: Settings, manifests: readonly Unstructured[], chart: readonly Unstructured[] | undefined): Release {
  const namespace = releaseNamespace(settings)
  const placed = (object: Unstructured): Unstructured =>
    (podSpecOf(object) || ['Service', 'PodDisruptionBudget'].includes(object.kind)) && !object.metadata.namespace
      ? { ...object, metadata: { ...object.metadata, namespace } }
      : object
  const all = (chart ?? manifests).map(placed)
  const objects = all.filter((object) => hookList(object, 'hook').length === 0)
  const deployment = findDeployment(objects, settings.deployment, chart ? 'the chart' : 'the manifests')
  const replicas = settings.replicas ?? deployment.spec.replicas ?? 1
  if (!(replicas >= 1 && replicas <= replicasMax))
    throw invalidOption(
      `Deployment ${objectId(deployment.metadata)} has ${replicas} replicas. Set replicas to a number from 1 to ${replicasMax}`,
    )
  return {
    namespace,
    prerequisites: chart ? manifests.map(placed) : [],
    preInstall: hooksOf(all, 'pre-install'),
    objects,
    postInstall: hooksOf(all, 'post-install'),
    deployment,
    replicas,
  }
}

function findDeployment(objects: readonly Unstructured[], wanted: string | undefined, origin: string): Unstructured {
  const all = objects.filter(({ apiVersion, kind }) => apiVersion === 'apps/v1' && kind === 'Deployment')
  const [found, other] = all.filter(({ metadata }) => wanted === undefined || objectId(metadata) === wanted)
  const choices = all.length > 0 ? `. Set deployment to one of: ${all.map(({ metadata }) => objectId(metadata)).join(', ')}` : ''
  if (!found) throw invalidOption(`there is no Deployment${wanted ? ` ${wanted}` : ''} in ${origin}${choices}`)
  if (other) throw invalidOption(`there are several Deployments in ${origin}${choices}`)
  if (!operatorContainer(found)) throw invalidOption(`Deployment ${objectId(found.metadata)} has no container`)
  return found
}

/** Whether the object changes when hunt restarts the operator, so that it must not be compared. */
export function isOfInstallation({ objects, deployment }: Release, object: KubeObject): boolean {
  const { kind, metadata, spec } = object as Unstructured
  if (kind === 'Pod') return spec?.nodeName === operatorNode
  if (kind === 'Node') return metadata.name === operatorNode
  const own = kind === 'Deployment' ? [deployment] : kind === 'PodDisruptionBudget' ? objects : []
  return own.some((one) => one.kind === kind && objectId(one.metadata) === objectId(metadata))
}
