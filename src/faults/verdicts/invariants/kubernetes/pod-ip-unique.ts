/** No two live pods share an IP address, except pods on the host network. */

import { isPodTerminal } from '../../../../kubernetes/api/pods/phase.js'
import { describeObject, uidOf } from '../cluster-state.js'
import type { Invariant } from '../invariant.js'
import { ofKind } from '../kinds.js'

export const podIpUnique: Invariant = {
  name: 'PodIpUnique',
  description: 'No two non-terminated pods share an IP address, unless they use the host network.',
  source: 'Kubernetes docs, "The Kubernetes network model"',
  begin() {
    const holders = new Map<string, Map<string, string>>()
    const held = new Map<string, readonly string[]>()
    return {
      observe({ type, object }) {
        const pod = ofKind('Pod', object)
        if (!pod) return undefined
        const uid = uidOf(pod)
        for (const ip of held.get(uid) ?? []) holders.get(ip)?.delete(uid)
        held.delete(uid)
        if (type === 'DELETED' || isPodTerminal(pod) || pod.spec?.hostNetwork) return undefined
        const ips = (pod.status?.podIPs ?? []).flatMap(({ ip }) => (ip ? [ip] : []))
        held.set(uid, ips)
        return ips.flatMap((ip) => {
          const known = holders.get(ip) ?? new Map<string, string>()
          holders.set(ip, known.set(uid, describeObject(pod)))
          return known.size > 1 ? [{ objects: [...known.values()].sort(), message: `share the address ${ip}` }] : []
        })
      },
    }
  },
}
