/** What becomes of the objects of a definition that is deleted (apiextensions-apiserver's pkg/controller/finalizer). */
import type { Kind } from '../../api/kind.js'
import { ApiError } from '../../api/meta/status.js'
import { prefixEnd } from '../../store/client.js'
import type { ResourceTarget } from '../pipeline/request.js'
import { deleteObject } from '../resource/delete.js'
import { noDeleteOptions } from '../resource/delete-options.js'
import { prefixOf } from '../resource/keys.js'
import { ownCall } from '../resource/own-call.js'
import type { World } from '../resource/world.js'

/** Nobody is asked: the definition's own deletion was allowed. */
const admitsAll: World['admission'] = {
  admit: async () => {},
  validate: async () => {},
  asksOutside: () => false,
  judgeUnstored: async () => {},
}

/** Deletes every object of a kind as if by name, so that finalizers are waited for; true when none is left. */
export async function deleteInstances(world: World, kind: Kind): Promise<boolean> {
  const resourceCache = world.watchCache.resource(kind)
  const prefix = prefixOf(kind)
  const left = (): ReturnType<typeof resourceCache.range> => resourceCache.range(prefix, prefixEnd(prefix))
  for (const item of left()) {
    if (item.object.metadata.deletionTimestamp) continue
    const target: ResourceTarget = { type: 'resource', verb: 'delete', kind, namespace: item.namespace, name: item.name, rest: '' }
    try {
      await deleteObject({ ...world, admission: admitsAll }, ownCall(world.context, target), target, noDeleteOptions)
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      // Gone already, or to be tried again with the rest.
    }
  }
  await world.reader.fresh('')
  return left().length === 0
}
