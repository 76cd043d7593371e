/** The fault types that a search can draw, and the names that select them. */
import { CodedError } from '../../base/errors.js'
import type { FaultType } from '../catalog.js'
import { faultCatalog, faultTypes } from '../catalog.js'
import type { FaultTraits } from '../vocabulary.js'

const typesIn = (...names: FaultTraits['group'][]): FaultType[] => faultTypes.filter((type) => names.includes(faultCatalog[type].group))

/** These act on Troupe's own components. */
export const actorTypes: readonly FaultType[] = typesIn('actors')

const groups = new Map<string, readonly FaultType[]>([
  ['default', typesIn('default', 'operations')],
  ['operations', typesIn('operations')],
  ['actors', actorTypes],
  ['file-damage', typesIn('file-damage')],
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
