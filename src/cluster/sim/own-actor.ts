/** Actors that a scenario adds to the cluster. They are supervised like the built-in actors, so they restart after a kill. */

import { CodedError } from '../../base/errors.js'
import type { OnUnchecked } from '../../base/obligations.js'
import type { Behaviour } from '../../kernel/behaviour.js'
import type { StartSpec } from '../../kernel/host.js'
import type { Protocol } from '../../kernel/protocol.js'
import type { ChildSpec, SupervisorSpec } from '../../kernel/supervision/child-spec.js'
import type { ActorBinding } from './host.js'

export interface OwnActor {
  /** Must be unique among all actors. */
  readonly name: string
  readonly behaviour: Behaviour<Protocol, undefined, undefined>
  /** The scenario starts it in a tree of its own, with `ownActorEntry` as its entry. */
  readonly startedByScenario?: boolean
}

/** Runs a user's code, so that its unhandled rejections can be attributed to it. */
export type Enter = <T>(run: () => T) => T

/** The port that sends unhandled rejections to `handle` until `signal` aborts, for code that shares a thread. */
export type RejectionScope = (
  signal: AbortSignal,
  handle: (error: unknown) => void,
  onTimer?: () => void,
  onAmbient?: (call: string) => void,
) => Enter

/** Wraps `scope` so that a real timer makes the run inconclusive: its callback would run outside the simulation, or never. */
export function reportingTimers(scope: RejectionScope, owner: string, onUnchecked?: OnUnchecked): RejectionScope {
  const onTimer = (): void => onUnchecked?.(`${owner} started a real timer, which a simulation does not wait for`, { kind: 'escape' })
  return (signal, handle) => scope(signal, handle, onTimer)
}

export const ownActorEntry = 'scenario'

/** Returns the tree with the actors added under a new supervisor named `scenario`. */
export function withOwnActors(tree: SupervisorSpec, all: readonly OwnActor[] = []): SupervisorSpec {
  const actors = all.filter(({ startedByScenario }) => !startedByScenario)
  if (actors.length === 0) return tree
  const children = actors.map(
    ({ name, behaviour }): ChildSpec => ({
      type: 'worker',
      start: { role: behaviour.role, name, entry: ownActorEntry, config: undefined },
      restart: 'permanent',
      shutdownMs: 5_000,
      startMs: 30_000,
    }),
  )
  const own: SupervisorSpec = {
    type: 'supervisor',
    name: 'scenario',
    strategy: 'one-for-one',
    onGiveUp: 'degrade',
    intensity: 30,
    periodMs: 5_000,
    backoff: { minMs: 0, maxMs: 10_000, jitter: 0.2, resetAfterMs: 10_000 },
    order: 'parallel',
    children,
  }
  return { ...tree, children: [...tree.children, own] }
}

/** Returns the binding of a scenario's own actor, or undefined if `spec` is for another entry point. */
export function bindOwnActor(spec: StartSpec, actors: readonly OwnActor[] = []): ActorBinding | undefined {
  if (spec.entry !== ownActorEntry) return undefined
  const actor = actors.find(({ name }) => name === spec.name)
  if (!actor) throw new CodedError('InvalidChildSpec', `Cannot start "${spec.name}": the scenario has no such actor`)
  return { behaviour: actor.behaviour as unknown as ActorBinding['behaviour'], ports: undefined }
}
