/** Sends a fault's commands to their actors, and adds up the hits that those report. */
import type { FaultHost } from '../kernel/host.js'
import type { FaultCommand } from './vocabulary.js'

export interface SentCommands {
  /** A lower bound, because actors report only some of their hits unasked. */
  hits(): number
  /** Exact, unless an actor has restarted. */
  measure(): Promise<number>
  /** Idempotent. */
  heal(): Promise<number>
}

/** Every command has the fault id `id`. If one is refused, the others are healed. */
export async function sendCommands(
  faults: FaultHost,
  id: string,
  commands: readonly FaultCommand[],
  onHit?: (total: number) => void,
): Promise<SentCommands> {
  const counts = new Map<string, number>()
  const hits = (): number => [...counts.values()].reduce((sum, count) => sum + count, 0)
  const record = (actor: string, count = 0): void => {
    if (count <= (counts.get(actor) ?? 0)) return
    counts.set(actor, count)
    onHit?.(hits())
  }
  const collect = async (read: (actor: string) => Promise<number> | undefined): Promise<number> => {
    await Promise.all(commands.map(async ({ actor }) => record(actor, await read(actor))))
    return hits()
  }
  const listening = faults.onFaultHit((hit) => {
    if (hit.id === id) record(hit.actor, hit.count)
  })
  let healed: Promise<number> | undefined
  const heal = (): Promise<number> => (healed ??= collect((actor) => faults.heal(actor, id)).finally(() => listening.cancel()))
  await Promise.all(commands.map(({ actor, spec }) => faults.fault(actor, spec))).catch(async (error: unknown) => {
    await heal().catch(() => {})
    throw error
  })
  return { hits, measure: () => healed ?? collect((actor) => faults.hitsOf?.(actor, id)), heal }
}
