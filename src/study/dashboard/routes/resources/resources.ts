import { CodedError } from '../../../../base/errors.js'
import type { Unstructured } from '../../../../cluster/threads/handle/kinds.js'
import type { Ref, ResourcesApi, Seen } from '../../protocol/resources.js'
import { type Backend, type Routes, requireText } from '../route.js'
import { objectDetails } from './details.js'
import { review, save } from './edit.js'
import { objectEvents } from './events.js'
import { objectLinks } from './links.js'
import { ownerTrees } from './owners.js'
import { selectedPods } from './pods.js'
import { revisions, rollback } from './rollout.js'
import { connect, listableResources, type Scope, segment, typeOf } from './scope.js'
import { contentOf, seenOf, writeIfUnchanged } from './seen.js'
import { watchTable } from './table.js'

export function resourceRoutes(backend: Backend): Routes<ResourcesApi> {
  const connection = connect(backend)
  const { client, mapper } = connection
  const onObject =
    <Params, Result>(verb: string, work: (scope: Scope, params: Params) => Promise<Result>) =>
    (params: Params & Ref, left: AbortSignal): Promise<Result> =>
      connection.call(`${verb} ${params.name}`, { signal: left }, async (signal) => {
        const resource = await mapper.byName(requireText(params.type, 'type'), signal)
        const options = { namespace: resource.namespaced ? segment(params.namespace) : '', signal }
        return work({ connection, resource, options, object: await client.get(resource, segment(params.name), options) }, params)
      })
  return {
    calls: {
      async kinds(_, signal) {
        const resources = await connection.call('discover the resource types', { signal }, () => listableResources(connection))
        mapper.invalidate()
        return resources.map((one) => ({ type: typeOf(one), kind: one.kind, group: one.group, namespaced: one.namespaced }))
      },
      object: onObject('read', objectDetails),
      owners: onObject('find the owners of', ownerTrees),
      pods: onObject('list the pods of', selectedPods),
      links: onObject('follow the links of', objectLinks),
      events: onObject('list the events of', objectEvents),
      why: async ({ type, namespace, name, field }, signal) =>
        backend.cluster.why(`${requireText(type, 'type')}/${segment(name)}`, {
          ...(namespace && { namespace: segment(namespace) }),
          field: field ? String(field) : undefined,
          signal,
        }),
      review: onObject('change', review),
      save: onObject('save', save),
      scale: onObject('scale', scale),
      revisions: onObject('list the revisions of', revisions),
      rollback: onObject('roll back', rollback),
      delete: onObject('delete', remove),
    },
    streams: {
      async *table({ type, namespace }, signal) {
        const resource = await connection.call(`list ${type}`, { signal }, (limited) => mapper.byName(requireText(type, 'type'), limited))
        yield* watchTable(connection, resource, resource.namespaced && namespace ? segment(namespace) : '', signal)
      },
    },
  }
}

async function scale(scope: Scope, { replicas, seen }: { replicas: number; seen: Seen }): Promise<undefined> {
  const { connection, resource, object, options } = scope
  if (!Number.isInteger(replicas) || replicas < 0) throw new CodedError('BadRequest', 'replicas must be a whole number, 0 or more')
  const patch = (current: Unstructured) =>
    connection.client.patch(
      resource,
      object.metadata.name,
      'merge',
      { metadata: seenOf(current), spec: { replicas } },
      { ...options, subresource: 'scale' },
    )
  await writeIfUnchanged(scope, seen, ({ spec }) => spec, patch)
}

async function remove(scope: Scope, { seen }: { seen: Seen }): Promise<undefined> {
  const { connection, resource, object, options } = scope
  await writeIfUnchanged(scope, seen, contentOf, (current) =>
    connection.client.delete(resource, object.metadata.name, {
      ...options,
      preconditions: seenOf(current),
      propagationPolicy: 'Background',
    }),
  )
}
