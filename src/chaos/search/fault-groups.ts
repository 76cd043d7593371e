/** The fault types that a search can draw, and the names that select them. */
import { CodedError } from '../../base/errors.js'
import type { FaultType } from '../catalog.js'

const operations: readonly FaultType[] = ['rolling-restart', 'scale', 'drain']
const network: readonly FaultType[] = ['pod-split', 'pod-partition', 'pod-traffic']
const processes: readonly FaultType[] = ['container-kill', 'pod-kill', 'pod-failure', 'pod-pause']
/** These act on Troupe's own components. */
export const actorTypes: readonly FaultType[] = ['kill', 'pause', 'hang', 'partition', 'clog', 'delay', 'drop', 'duplicate', 'reorder']

const groups = new Map<string, readonly FaultType[]>([
  ['default', [...network, ...processes, 'power-loss', 'node-stop', 'node-partition', ...operations]],
  ['operations', operations],
  ['actors', actorTypes],
  ['file-damage', ['pod-file-truncate', 'pod-file-bitflip']],
])

/** Throws code 'InvalidPlan'. */
export function faultTypesOf(names: readonly string[] = []): FaultType[] {
  const known = [...new Set([...groups.values()].flat())]
  const types = (names.length > 0 ? names : ['default']).flatMap((name) => {
    const found = groups.get(name) ?? known.find((type) => type === name)
    if (found) return found
    throw new CodedError('InvalidPlan', `Cannot search with the fault "${name}": choose from ${[...groups.keys(), ...known].join(', ')}`)
  })
  return [...new Set(types)]
}
