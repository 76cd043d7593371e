/** The fault types that a search can draw, and the names that select them. */
import { CodedError } from '../../base/errors.js'
import type { FaultType } from '../catalog.js'
import { faultCatalog, faultTypes } from '../catalog.js'
import type { Plan } from '../plan/plan.js'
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

const exclusion = /^no-/

/** The types and groups that the user asks for by name. */
export const namedFaults = (names: readonly string[] = []): string[] => names.filter((name) => name !== 'default' && !exclusion.test(name))

/** A name such as `no-power-loss` takes a type or a group out. Throws code 'InvalidPlan'. */
export function faultTypesOf(names: readonly string[] = []): FaultType[] {
  const wanted = names.filter((name) => !exclusion.test(name))
  const excluded = names.filter((name) => exclusion.test(name)).flatMap((name) => typesNamed(name.replace(exclusion, '')))
  const types = (wanted.length > 0 ? wanted : ['default']).flatMap((name) => {
    const left = typesNamed(name).filter((type) => !excluded.includes(type))
    if (left.length > 0) return left
    throw new CodedError('InvalidPlan', `Cannot search with the fault "${name}": it is also left out`)
  })
  return [...new Set(types)]
}

/** Whether the plan has a step of this type or group. */
export const hasFault = ({ steps }: Pick<Plan, 'steps'>, name: string): boolean =>
  steps.some(({ fault }) => typesNamed(name).includes(fault.type))

function typesNamed(name: string): readonly FaultType[] {
  const known = [...new Set([...groups.values()].flat())]
  const found = groups.get(name) ?? known.filter((type) => type === name)
  if (found.length > 0) return found
  throw new CodedError('InvalidPlan', `Cannot search with the fault "${name}": choose from ${[...groups.keys(), ...known].join(', ')}`)
}
