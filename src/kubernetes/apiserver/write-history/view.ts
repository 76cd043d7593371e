/** Reads the watch cache with the rights of the user who asks `troupe why`. */

import type { Kind } from '../../api/kind.js'
import type { ApiObject } from '../../api/meta/object.js'
import type { GroupResource } from '../../api/meta/status.js'
import type { ClusterView, StoredType, Type } from '../../why/blockers/inquiry.js'
import type { ObjectName } from '../../why/explanation.js'
import { historyKey, type ObjectHistory } from '../../why/history.js'
import { ObjectWrites } from '../../why/writes.js'
import { retryWhenResolved } from '../authz/pending-decision.js'
import type { ApiCall } from '../pipeline/request.js'
import type { RequestScope } from '../resource/request-scope.js'
import type { Setbacks } from './setbacks.js'

const kindOf = ({ registry }: RequestScope, { group, kind }: Type): Kind | undefined =>
  [...registry.kinds()].find((one) => one.group === group && one.kind === kind)

/** A kind that is no longer served can be read only by a user who may read every resource of its group. */
const resourceOfType = (scope: RequestScope, type: Type): GroupResource => ({
  group: type.group,
  resource: kindOf(scope, type)?.plural ?? '*',
})

/**
 * The namespace in which a request for the object would be authorized. A reference to a cluster-scoped object can come with its
 * referrer's namespace, whose roles must not count.
 */
function namespaceOf(scope: RequestScope, object: ObjectName): string {
  if (object.group === '' && object.kind === 'Namespace') return object.name
  return kindOf(scope, object)?.namespaced === false ? '' : object.namespace
}

export async function may(scope: RequestScope, { user }: ApiCall, verb: 'get' | 'list', object: ObjectName): Promise<boolean> {
  const request = { user, verb, ...resourceOfType(scope, object), namespace: namespaceOf(scope, object), name: object.name }
  return retryWhenResolved(() => scope.authorize(request))
}

/** `historiesOf` resolves with undefined if the user may not get the object. `skip` is told of each other read that was forbidden. */
export function createClusterView(
  scope: RequestScope,
  call: ApiCall,
  historiesOf: (object: ObjectName) => Promise<readonly ObjectHistory[] | undefined>,
  skip: (why: string) => void,
  setbacks: Setbacks,
): ClusterView {
  // Many links of many pods lead to the same few objects.
  const decisions = new Map<string, boolean>()
  const lists = new Map<string, readonly ApiObject[]>()
  let types: StoredType[] | undefined
  async function authorized(verb: 'get' | 'list', object: ObjectName, purpose?: 'hint'): Promise<GroupResource | undefined> {
    call.signal.throwIfAborted()
    const resource = resourceOfType(scope, object)
    const key = `${verb} ${historyKey(object)}`
    if (!decisions.has(key)) decisions.set(key, await may(scope, call, verb, object))
    if (decisions.get(key)) return resource
    if (purpose !== 'hint') skip(`you may not ${verb} ${resource.resource}`)
    return undefined
  }
  // No RBAC rule covers faults or the requests of components, so they are for administrators only.
  const isAdministrator = call.user.groups.includes('system:masters')
  return {
    nowMs: scope.context.clock.now(),
    resetAtMs: scope.context.resets.lastAt,
    skip,
    refusalOf: isAdministrator ? (actor, object) => setbacks.refusalOf(actor, object) : undefined,
    hitsOn: isAdministrator && call.query.has('awaits') ? (work, object) => setbacks.hitsOn(work, object) : undefined,
    async get<T extends ApiObject>(object: ObjectName): Promise<T | 'absent' | 'forbidden'> {
      const resource = await authorized('get', object)
      return resource ? (scope.lookup.get<T>(resource, object.namespace, object.name) ?? 'absent') : 'forbidden'
    },
    async list<T extends ApiObject>(type: Type, namespace: string, purpose?: 'hint') {
      const all = { ...type, namespace, name: '' }
      const key = historyKey(all)
      const resource = lists.has(key) ? undefined : await authorized('list', all, purpose)
      if (resource) lists.set(key, scope.lookup.list(resource, namespace || undefined))
      return lists.get(key) as readonly T[] | undefined
    },
    async writes(object) {
      const histories = await historiesOf(object)
      return histories && new ObjectWrites(object, histories)
    },
    types: () => (types ??= storedTypes(scope)),
  }
}

function storedTypes({ registry }: RequestScope): StoredType[] {
  const stored = [...registry.kinds()].filter(({ verbs, group, storedAs }) => verbs.includes('watch') && group === storedAs.group)
  return [...new Map(stored.map((one) => [`${one.group}/${one.kind}`, typeOf(one)])).values()]
}

function typeOf({ group, kind, namespaced, versions, subresources }: Kind): StoredType {
  return { group, kind, namespaced, hasOperator: versions !== undefined && subresources.some(({ name }) => name === 'status') }
}
