/** Checks that every stopped watch ends: the API servers and the store hold no more watches than their running clients want. */
import { sleep } from '../../base/clock.js'
import type { Supervisor } from '../../kernel/supervision/supervisor.js'
import type { BarrierParts } from '../../kubernetes/client/barrier.js'
import type { Violation } from '../verdicts/invariants/violation.js'
import { type ActorTask, tasksOfActors } from './tasks.js'

export const stoppedWatchEnds = {
  name: 'StoppedWatchEnds',
  description: 'At rest, the API servers and the store hold no watch that no running client wants.',
  source: 'client-go, watch.Interface.Stop',
} as const

/** A server learns from a message that a watch has stopped, so a surplus counts only if each of this many looks finds one. */
const looks = 20
const pauseMs = 250

export async function leakedWatches({ supervisor, clock }: BarrierParts, signal: AbortSignal): Promise<Violation[]> {
  for (let look = 1; ; look++) {
    const leaks = surplusOf(await tasksOfActors(supervisor, ['watch']), supervisor)
    if (leaks.length === 0 || look === looks) return leaks
    await sleep(clock, pauseMs, signal)
  }
}

const isServer = ({ role }: ActorTask): boolean => role === 'store-replica' || role === 'apiserver'

/** A server's task names the client, or nobody if that has left. An API server wants one watch of the store, and an informer one watch. */
function surplusOf(tasks: readonly ActorTask[], supervisor: Supervisor): Violation[] {
  const clients = [...supervisor.workers().map(({ spec }) => spec.start), { name: '', role: '' }]
  return clients.flatMap(({ name, role }) => {
    const held = tasks.filter((task) => isServer(task) && task.what === name)
    const wanted = role === 'apiserver' ? 1 : tasks.filter((task) => !isServer(task) && task.actor === name).length
    if (held.length <= wanted) return []
    const message = `watches held for ${name || 'clients that have left'}: ${held.length}, wanted: ${wanted}`
    return { invariant: stoppedWatchEnds.name, objects: [...new Set(held.map(({ actor }) => actor))], message }
  })
}
