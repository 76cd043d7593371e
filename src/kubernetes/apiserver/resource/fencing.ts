/**
 * Makes an elected actor's write conditional on its Lease, in the same store transaction. A check of the clock would not do: a host
 * can be paused, or a packet delayed, between the check and the write.
 */

import type { Compare } from '../../../store/protocol.js'
import type { LeaseTerm } from '../../api/meta/lease-term.js'
import { ApiError, serverTimeout } from '../../api/meta/status.js'
import type { Registry } from '../../api/registry.js'
import type { LeaseSpec } from '../../api/types/coordination-v1.js'
import type { WatchCache } from '../watch-cache/watch-cache.js'
import type { Committed, Committer, Write } from './commit.js'
import { keyOf } from './keys.js'
import type { Caller, Reader } from './read.js'

/** A write is repeated when the Lease was renewed under it. */
const attemptsMax = 8

export function withFencing(committer: Committer, registry: Registry, watchCache: WatchCache, reader: Reader): Committer {
  /** Undefined if the cached Lease is of another term. */
  function guardOf({ namespace, name, holderIdentity, acquireTime }: LeaseTerm): Compare | undefined {
    const kind = registry.findKind({ group: 'coordination.k8s.io', version: 'v1', kind: 'Lease' })
    const item = kind && watchCache.resource(kind).get(keyOf(kind, namespace, name))
    const spec = item?.object.spec as LeaseSpec | undefined
    if (!item || spec?.holderIdentity !== holderIdentity || spec.acquireTime !== acquireTime) return undefined
    return { key: item.key, target: 'modRevision', is: '=', value: item.revision }
  }

  async function commit(write: Write, caller: Caller, term: LeaseTerm): Promise<Committed> {
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      if (attempt > 0 || !guardOf(term)) await reader.fresh('', caller)
      const guard = guardOf(term)
      if (!guard) throw new ApiError(409, 'Conflict', `${term.holderIdentity} no longer holds the Lease ${term.namespace}/${term.name}`)
      const committed = await committer.commit({ ...write, compare: [...write.compare, guard] }, caller)
      if (committed.type !== 'refused' || !committed.failed.includes(write.compare.length)) return committed
    }
    throw serverTimeout(write.resource, write.action, 1)
  }

  return { commit: (write, caller) => (caller?.fence ? commit(write, caller, caller.fence) : committer.commit(write, caller)) }
}
