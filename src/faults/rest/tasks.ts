/** Reads the timers and watches that actors report (kernel/activity.ts). */
import type { TaskKind } from '../../base/clock.js'
import type { Task } from '../../kernel/activity.js'
import type { Supervisor } from '../../kernel/supervision/supervisor.js'

export interface ActorTask extends Task {
  readonly actor: string
  readonly role: string
}

/** An actor that is dormant, or that exits meanwhile, has no tasks. */
export async function tasksOfActors(supervisor: Supervisor, kinds: readonly TaskKind[]): Promise<ActorTask[]> {
  const reports = supervisor.workers().map(async ({ spec, incarnation, state }) => {
    if (state !== 'running' || !incarnation?.isReady) return []
    const { name: actor, role } = spec.start
    const report = await incarnation.activity({ kinds, goals: {} }).catch(() => undefined)
    return (report?.tasks ?? []).filter(({ kind }) => kinds.includes(kind)).map((task) => ({ ...task, actor, role }))
  })
  return (await Promise.all(reports)).flat()
}
