/** The object of a sample that hunt changes. A custom resource has its CRD's schema. */

import { CodedError, codeOf, messageOf } from '../../../base/errors.js'
import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import type { Cluster } from '../../../cluster/threads/types.js'
import { isCustom } from '../../../faults/verdicts/custom-resources.js'
import { isWebhookDenial, isWebhookDown } from '../webhook-errors.js'
import { type Field, rootField } from './field.js'

export interface Subject {
  readonly object: Unstructured
  /** The sample's other objects. */
  readonly others: readonly Unstructured[]
  /** The resource as kubectl names it, such as 'widget/demo'. */
  readonly ref: string
  readonly root: Field
  /** The field of its scale subresource, such as '.spec.replicas'. */
  readonly scalePath: string | undefined
  /** The object as the API server would store it, without its metadata. Undefined if it is rejected. */
  admit(object: Unstructured): Promise<object | undefined>
}

/** Whether validation or a webhook refused a write. A webhook's denial can have any code, and an unreachable one has refused nothing. */
export function isRejection(error: unknown): boolean {
  return ['Invalid', 'BadRequest', 'Forbidden'].includes(codeOf(error) ?? '') || isWebhookDenial(error)
}

/**
 * Finds the resource to test, which is the sample's last object that has a CRD, or its last object if all are of built-in kinds. Throws
 * 'InvalidWorkload' if there is none, or it is invalid.
 */
export async function findSubject(objects: readonly Unstructured[], cluster: Cluster): Promise<Subject> {
  const definitions: Unstructured[] = await cluster.client.list<Unstructured>('customresourcedefinitions')
  const definitionOf = ({ apiVersion, kind }: Unstructured): Unstructured | undefined =>
    definitions.find(({ spec }) => spec.names.kind === kind && apiVersion.startsWith(`${spec.group}/`))
  const object = objects.some(isCustom) ? objects.findLast(definitionOf) : objects.at(-1)
  if (!object) {
    const kinds = [...new Set(objects.filter(isCustom).map(({ kind, apiVersion }) => `${kind} (${apiVersion})`))].join(', ')
    throw new CodedError('InvalidWorkload', `Cannot use the sample: no CRD is installed for ${kinds}. Add the CRD to --manifests.`)
  }
  const versions: Unstructured[] = definitionOf(object)?.spec.versions ?? []
  const version = versions.find(({ name }) => object.apiVersion.endsWith(`/${name}`))
  const others = objects.filter((one) => one !== object)
  const ref = `${object.kind.toLowerCase()}/${object.metadata.name}`
  // The sample's own namespace does not exist before a run.
  const isNamespaceNew = others.some(({ kind, metadata }) => kind === 'Namespace' && metadata.name === object.metadata.namespace)
  const placed = (one: Unstructured): Unstructured =>
    isNamespaceNew ? { ...one, metadata: { ...one.metadata, namespace: 'default' } } : one
  await cluster.apply(placed(object), { dryRun: true }).catch((error: unknown) => {
    if (!isWebhookDown(error)) throw new CodedError('InvalidWorkload', `Cannot use the sample: ${messageOf(error)}`, { cause: error })
  })
  return {
    object,
    others,
    ref,
    root: rootField(version?.schema?.openAPIV3Schema, object),
    scalePath: version?.subresources?.scale?.specReplicasPath,
    admit: (one) => admit(cluster, placed(one)),
  }
}

async function admit(cluster: Cluster, object: Unstructured): Promise<object | undefined> {
  const content = ({ metadata: _, status: __, ...rest }: Unstructured): object => rest
  // The last run can have left the sample in the cluster. The dry run then uses another name of the same length.
  const metadata = { ...object.metadata, name: `${object.metadata.name.slice(0, -1)}${object.metadata.name.endsWith('x') ? 'y' : 'x'}` }
  const create = (one: Unstructured): Promise<Unstructured> => cluster.client.create(one, { dryRun: true })
  try {
    return content(
      await create(object).catch((error: unknown) =>
        codeOf(error) === 'AlreadyExists' ? create({ ...object, metadata }) : Promise.reject(error),
      ),
    )
  } catch (error) {
    if (isWebhookDown(error)) return content(object)
    if (isRejection(error)) return undefined
    throw error
  }
}
