/** The members of a Cluster that control its actors, and are the same on threads and in the simulator. */
import { CodedError } from '../../../base/errors.js'
import { type Problem, type Status, statusOf } from '../status/types.js'
import type { Cluster } from '../types.js'
import { describeActors, killActor } from './actor-info.js'
import type { ClusterParts } from './parts.js'

export interface Life extends Pick<Cluster, 'events'> {
  readonly state: Exclude<Status['state'], 'degraded'>
  stop(graceMs?: number): Promise<void>
}

interface Hooks {
  findProblems(): Promise<Problem[]>
  /** Records a kill in the trace. */
  onKill(actor: string): void
}

type Member = 'name' | 'runtime' | 'kubernetesVersion' | 'state' | 'status' | 'actors' | 'crashes' | 'kill' | 'restart'
type Members = Pick<Cluster, Member | 'store' | 'events' | 'journal' | 'stop' | typeof Symbol.asyncDispose>

/** `state` is a getter, so add other members to the result instead of spreading it. */
export function actorMembers(life: Life, { settings, runtime, supervisor, journal, store }: ClusterParts, hooks: Hooks): Members {
  return {
    name: settings.name,
    runtime,
    kubernetesVersion: settings.kubernetesVersion,
    get state() {
      return life.state === 'running' && supervisor.tree().state === 'degraded' ? 'degraded' : life.state
    },
    status: () => statusOf(life, hooks.findProblems),
    actors: () => describeActors(supervisor),
    crashes: () => journal.crashes.list(),
    kill: (name) => killActor(supervisor, name, () => hooks.onKill(name)),
    async restart(name) {
      if (life.state === 'stopped') throw new CodedError('NotRunning', `Cannot restart "${name}": the cluster is stopped`)
      await supervisor.restart(name)
    },
    store,
    events: life.events,
    journal: (query) => journal.read(query),
    stop: (options) => life.stop(options?.graceMs),
    [Symbol.asyncDispose]: () => life.stop(),
  }
}
