/**
 * A Lease changes holder only after it is released or expires. This checks the takeover rule of leader election. It does not imply mutual
 * exclusion, which Leases do not guarantee.
 */

import { describeObject, uidOf } from '../cluster-state.js'
import type { Invariant } from '../invariant.js'
import { ofKind } from '../kinds.js'

export const leaseHolder: Invariant = {
  name: 'LeaseOneHolder',
  description: 'A Lease changes holder only after it is released or expires. leaseTransitions then increases by one, and never decreases.',
  source: 'Kubernetes docs, "Leases"; client-go tools/leaderelection (tryAcquireOrRenew)',
  begin({ leaseToleranceMs }) {
    /** The time of each Lease's last renewal, by the observer's clock, because a holder's clock may be skewed. */
    const renewedMs = new Map<string, number>()
    return {
      observe({ type, object, previous, timeMs, isInitial }) {
        const lease = ofKind('coordination.k8s.io/Lease', object)
        if (isInitial || !lease) return undefined
        const uid = uidOf(object)
        const last = renewedMs.get(uid)
        const { spec } = lease
        const before = ofKind('coordination.k8s.io/Lease', previous)?.spec
        if (type === 'DELETED') {
          renewedMs.delete(uid)
          return undefined
        }
        if (!before || spec?.renewTime !== before.renewTime || spec?.holderIdentity !== before.holderIdentity) renewedMs.set(uid, timeMs)
        if (!before) return undefined
        const found: string[] = []
        const holder = spec?.holderIdentity ?? ''
        const had = before.holderIdentity ?? ''
        const transitions = spec?.leaseTransitions ?? 0
        const hadTransitions = before.leaseTransitions ?? 0
        if (transitions < hadTransitions) found.push(`leaseTransitions decreased from ${hadTransitions} to ${transitions}`)
        if (holder !== '' && had !== '' && holder !== had) {
          // For a renewal before monitoring began, the holders' own timestamps are the only evidence.
          const agoMs = last === undefined ? Date.parse(spec?.renewTime ?? '') - Date.parse(before.renewTime ?? '') : timeMs - last
          const neededMs = (before.leaseDurationSeconds ?? 0) * 1000 - leaseToleranceMs
          if (agoMs < neededMs) found.push(`acquired by ${holder} ${agoMs} ms after ${had} renewed it for ${before.leaseDurationSeconds} s`)
          if (before.leaseTransitions !== undefined && transitions === hadTransitions)
            found.push(`holder changed from ${had} to ${holder}, but leaseTransitions is ${transitions}`)
        }
        return found.map((message) => ({ objects: [describeObject(object)], message }))
      },
    }
  },
}
