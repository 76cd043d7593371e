/**
 * The catalog of fault types, which is the same on threads and in the simulator, and the translation of a fault into commands for actors.
 * faults/ defines the types, in one file per layer.
 */

import { CodedError } from '../base/errors.js'
import type { Random } from '../base/random.js'
import { matchesActor } from '../kernel/faults.js'
import { type ActorFault, actorCommands, actorFaults } from './types/actors.js'
import { type ApiFault, apiCommands, apiFaults } from './types/api.js'
import { type ClockFault, clockCommands, clockFaults } from './types/clock.js'
import { type DiskFault, diskCommands, diskFaults } from './types/disk.js'
import { type MessageFault, messageCommands, messageFaults } from './types/message.js'
import { type NodeFault, nodeFaults } from './types/nodes.js'
import { type Operation, operations } from './types/operations.js'
import { type PodFault, podFaults } from './types/pods.js'
import type { FaultCommand, FaultKind, FaultSafety, Pick, TargetActor } from './vocabulary.js'

export type Fault = ActorFault | MessageFault | ApiFault | DiskFault | ClockFault | PodFault | NodeFault | Operation
export type FaultType = Fault['type']

export const faultCatalog: Readonly<Record<FaultType, FaultKind>> = {
  ...actorFaults,
  ...messageFaults,
  ...apiFaults,
  ...diskFaults,
  ...clockFaults,
  ...podFaults,
  ...nodeFaults,
  ...operations,
}

export const faultTypes = Object.keys(faultCatalog) as readonly FaultType[]

export function isFaultType(type: unknown): type is FaultType {
  return typeof type === 'string' && Object.hasOwn(faultCatalog, type)
}

/** Returns each of a fault's parameters that selects actors, with its globs. */
export function actorGlobs(fault: Fault): readonly { readonly parameter: string; readonly globs: readonly string[] }[] {
  const found = []
  for (const [parameter, { type }] of Object.entries(faultCatalog[fault.type].parameters)) {
    const globs = (fault as unknown as Record<string, readonly string[] | undefined>)[parameter]
    if (type === 'actors' && globs) found.push({ parameter, globs })
  }
  return found
}

/** Applies a fault's `actors` and `pick`, and returns the names of the selected actors. `leader` is the store leader. */
export function chooseActors(
  fault: { readonly actors: readonly string[]; readonly pick: Pick },
  actors: readonly TargetActor[],
  { random, leader }: { readonly random: Random; readonly leader: string | undefined },
): string[] {
  const matching = actors.filter((actor) => matchesActor(fault.actors, actor)).map(({ name }) => name)
  switch (fault.pick) {
    case 'all':
      return matching
    case 'leader':
      return matching.filter((name) => name === leader)
    case 'one':
      return matching.length > 0 ? [random.pick(matching)] : []
    default:
      return random.shuffle(matching).slice(0, fault.pick).sort()
  }
}

/** Returns the commands that apply a fault. kill and restart-storm have none, because they use FaultTarget.kill. */
export function commandsOf(fault: Fault, id: string, actors: readonly TargetActor[], chosen: readonly string[]): FaultCommand[] {
  switch (layerOf(fault)) {
    case 'actor':
      if (fault.type === 'kill' || fault.type === 'restart-storm') return []
      return actorCommands(fault as Exclude<ActorFault, { type: 'kill' | 'restart-storm' }>, id, chosen)
    case 'message':
      return messageCommands(fault as MessageFault, id, actors)
    case 'api':
      return apiCommands(fault as ApiFault, id, actors)
    case 'disk':
      return diskCommands(fault as DiskFault, id, chosen)
    case 'clock':
      return clockCommands(fault as ClockFault, id, chosen)
    default:
      throw new CodedError('InvalidPlan', `Cannot inject "${fault.type}": unknown fault type`)
  }
}

function layerOf({ type }: { readonly type: FaultType }): FaultKind['layer'] {
  return faultCatalog[type].layer
}

/**
 * Reports whether the system must tolerate this fault. A 'minority' fault is safe if it can affect fewer than half of the store replicas.
 */
export function withinOf(fault: Fault, actors: readonly TargetActor[]): 'safe' | 'unsafe' {
  const within: FaultSafety = faultCatalog[fault.type].within
  if ('scope' in fault && fault.scope === 'all') return 'unsafe'
  if (within !== 'minority' || !('actors' in fault)) return within === 'unsafe' ? 'unsafe' : 'safe'
  const replicas = actors.filter(({ role }) => role === 'store-replica')
  const matching = replicas.filter((actor) => matchesActor(fault.actors, actor)).length
  const affected = fault.pick === 'all' ? matching : fault.pick === 'one' || fault.pick === 'leader' ? 1 : Math.min(matching, fault.pick)
  return affected * 2 < replicas.length ? 'safe' : 'unsafe'
}
