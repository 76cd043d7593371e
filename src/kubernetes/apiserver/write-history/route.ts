/**
 * Serves `troupe why`. The pipeline has authorized the path. The user must also be allowed to get each object in the chain. Each API
 * server records only its own writes, so the others on this host are asked too.
 */

import { CodedError } from '../../../base/errors.js'
import { spellsType } from '../../api/discovery/type-names.js'
import type { Kind } from '../../api/kind.js'
import { ApiError, badRequest, forbidden } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import { explainAbsence, findBlockers } from '../../why/blockers/find.js'
import { explain } from '../../why/explain.js'
import type { CauseStep, Explanation, ObjectName } from '../../why/explanation.js'
import type { CauseHistory, ObjectHistory } from '../../why/history.js'
import type { ApiCall, Handler } from '../pipeline/request.js'
import { noSuchMethod } from '../pipeline/router.js'
import type { ApiServerProtocol } from '../protocol.js'
import { keyOf } from '../resource/keys.js'
import { present } from '../resource/present.js'
import { resourceOf } from '../resource/read.js'
import type { RequestScope } from '../resource/request-scope.js'
import type { Setbacks } from './setbacks.js'
import { createClusterView, may } from './view.js'

const peerTimeoutMs = 5000

export function createWhyHandler(scope: RequestScope, history: CauseHistory | undefined, setbacks: Setbacks): Handler {
  return async (call) => {
    if (call.method !== 'GET') throw noSuchMethod()
    if (!history) throw badRequest('The cluster records no causes: it was started with --why-history 0')
    const body = new TextEncoder().encode(JSON.stringify(await answer(scope, history, setbacks, call)))
    return { type: 'bytes', code: 200, headers: { 'content-type': 'application/json' }, body }
  }
}

async function answer(scope: RequestScope, history: CauseHistory, setbacks: Setbacks, call: ApiCall): Promise<Explanation> {
  const { query } = call
  const [type, name, extra] = (query.get('object') ?? '').split('/')
  if (!type || !name || extra !== undefined) throw badRequest('Expected TYPE/NAME, such as deployment/web')
  await scope.reader.fresh('', call)
  const kind = kindNamed(scope.registry, type)
  const namespace = kind.namespaced ? query.get('namespace') || 'default' : ''
  const object: ObjectName = { group: kind.storedAs.group, kind: kind.kind, namespace, name }
  if (!(await may(scope, call, 'get', object)))
    throw forbidden(resourceOf(kind), name, `User "${call.user.name}" cannot get it, and so cannot ask for its causes`)
  const item = scope.watchCache.resource(kind).get(keyOf(kind, namespace, name))
  if (item) await scope.converter.prepare(kind, [item])
  const [field, resourceVersion] = ['field', 'resourceVersion'].map((name) => query.get(name) ?? undefined)
  const stored = item && present(kind, item).object
  const historiesOf = historyReader(scope, history, call)
  const walk = explain({ object, field, resourceVersion, stored: stored ?? 'absent' })
  let next = walk.next()
  while (!next.done) next = walk.next(await historiesOf(next.value))
  const chain = { ...next.value, steps: await redact(scope, call, next.value.steps) }
  if (chain.question === 'write' || (!stored && chain.field !== undefined)) return chain
  const checked = new Set<string>()
  const notChecked = new Set<string>()
  const skip = (why: string): void => void notChecked.add(why)
  const view = { ...createClusterView(scope, call, historiesOf, skip, setbacks), checked: (what: string): void => void checked.add(what) }
  const blockers = stored ? await findBlockers(view, chain, stored) : await explainAbsence(view, object)
  return {
    ...chain,
    ...(blockers.length > 0 && { blockers }),
    ...(blockers.some(({ stuck }) => stuck) && { stuck: true as const }),
    ...(checked.size > 0 && { checked: [...checked] }),
    ...(notChecked.size > 0 && { notChecked: [...notChecked] }),
  }
}

/** The reader resolves with undefined if the user may not get the object. */
function historyReader(
  scope: RequestScope,
  history: CauseHistory,
  call: ApiCall,
): (object: ObjectName) => Promise<ObjectHistory[] | undefined> {
  const { running, self } = scope.context
  const peers = new Set(running().flatMap(({ role, name }) => (role === 'apiserver' && name !== self.name ? [name] : [])))
  return async (object) => {
    call.signal.throwIfAborted()
    return (await may(scope, call, 'get', object)) ? [...(await askPeers(scope, peers, object)), await history.settled(object)] : undefined
  }
}

/** Removes the cause from each step that names an object which the user may not get. */
async function redact(scope: RequestScope, call: ApiCall, steps: readonly CauseStep[]): Promise<CauseStep[]> {
  const shown: CauseStep[] = []
  for (const step of steps) {
    const { trigger, read, basis, fields: _fields, reason: _reason, ...bare } = step
    const allowed = await Promise.all([trigger?.source, read, basis].map((object) => !object || may(scope, call, 'get', object)))
    shown.push(allowed.every(Boolean) ? step : bare)
  }
  return shown
}

/** A peer that does not respond is removed from `peers`. Its writes are then reported as not recorded. */
async function askPeers({ context }: RequestScope, peers: Set<string>, object: ObjectName): Promise<ObjectHistory[]> {
  const responses = [...peers].map((name) =>
    context
      .actor<ApiServerProtocol>(name)
      .call('causes', object, { timeoutMs: peerTimeoutMs })
      .catch((error: unknown) => {
        if (!(error instanceof CodedError)) throw error
        peers.delete(name)
        return []
      }),
  )
  return (await Promise.all(responses)).flat()
}

/** The core group comes first, and then the stored version. */
function kindNamed(registry: Registry, text: string): Kind {
  const found = [...registry.kinds()].filter((kind) => kind.verbs.includes('watch') && spellsType(text, kind))
  const kind = found.find(({ group }) => group === '') ?? found.find(({ version, storedAs }) => version === storedAs.version) ?? found[0]
  if (!kind) throw new ApiError(404, 'NotFound', `the server stores no resource type ${JSON.stringify(text.slice(0, 100))}`)
  return kind
}
