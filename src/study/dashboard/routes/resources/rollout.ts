/** The equivalent of `kubectl rollout history` and `kubectl rollout undo`. */

import { CodedError } from '../../../../base/errors.js'
import type { Unstructured } from '../../../../cluster/threads/handle/kinds.js'
import { listAll } from '../../../../cluster/threads/handle/list-watch.js'
import { toYaml } from '../../../../kubernetes/api/codec/yaml-text.js'
import type { ControllerRevision, ReplicaSet } from '../../../../kubernetes/api/types/apps-v1.js'
import type { PodTemplateSpec } from '../../../../kubernetes/api/types/core-v1.js'
import { type ApiObject, controllerRevisions, type ResourceType, replicaSets } from '../../../../kubernetes/client/resources.js'
import type { History, Seen } from '../../protocol/resources.js'
import type { Scope } from './scope.js'
import { seenOf, writeIfUnchanged } from './seen.js'

interface Stored {
  readonly revision: number
  readonly metadata: ApiObject['metadata']
  readonly template: PodTemplateSpec
}

const changeCause = 'kubernetes.io/change-cause'

export const hasRevisions = ({ group, kind }: ResourceType): boolean =>
  group === 'apps' && ['Deployment', 'StatefulSet', 'DaemonSet'].includes(kind)

function fromReplicaSet({ metadata, spec }: ReplicaSet): Stored {
  const { 'pod-template-hash': _, ...labels } = spec?.template?.metadata?.labels ?? {}
  const template = { ...spec?.template, metadata: { ...spec?.template?.metadata, labels } } as PodTemplateSpec
  return { revision: Number(metadata.annotations?.['deployment.kubernetes.io/revision'] ?? 0), metadata, template }
}

function fromControllerRevision({ metadata, revision, data }: ControllerRevision): Stored {
  const { $patch: _, ...template } = (data as { spec?: { template?: PodTemplateSpec & { $patch?: string } } }).spec?.template ?? {}
  return { revision: Number(revision), metadata, template }
}

async function history({ connection, resource, object, options }: Scope): Promise<Stored[]> {
  if (!hasRevisions(resource)) throw new CodedError('BadRequest', `a ${resource.kind} has no revisions`)
  const owned = async <T extends ApiObject>(type: ResourceType<T>) =>
    (await listAll(connection, type, options)).items.filter(({ metadata }) =>
      metadata.ownerReferences?.some(({ uid }) => uid === object.metadata.uid),
    )
  const stored =
    resource.kind === 'Deployment'
      ? (await owned(replicaSets)).map(fromReplicaSet)
      : (await owned(controllerRevisions)).map(fromControllerRevision)
  return stored.sort((a, b) => b.revision - a.revision)
}

export async function revisions(scope: Scope): Promise<History> {
  const all = (await history(scope)).map(({ revision, metadata, template }) => ({
    revision,
    createdAt: Date.parse(metadata.creationTimestamp ?? ''),
    images: template.spec?.containers.map(({ image = '' }) => image) ?? [],
    template: toYaml(template),
  }))
  return { seen: seenOf(scope.object), template: toYaml(scope.object.spec.template), revisions: all }
}

export async function rollback(scope: Scope, { revision, seen }: { revision: number; seen: Seen }): Promise<undefined> {
  const { connection, resource, object, options } = scope
  const target = (await history(scope)).find((one) => one.revision === revision)
  if (!target) throw new CodedError('NotFound', `it has no revision ${revision}`)
  if (object.spec?.paused) throw new CodedError('BadRequest', 'it is paused; resume it first')
  const annotations = { [changeCause]: target.metadata.annotations?.[changeCause] ?? null }
  const spec = { template: { ...target.template, $patch: 'replace' } }
  const patch = (current: Unstructured) =>
    connection.client.patch(resource, object.metadata.name, 'strategic', { metadata: { ...seenOf(current), annotations }, spec }, options)
  await writeIfUnchanged(scope, seen, (version) => version.spec.template, patch)
}
