/** Applies node faults and measures their effect. */

import { CodedError, messageOf } from '../../base/errors.js'
import type { Random } from '../../base/random.js'
import { sendCommands } from '../commands.js'
import type { FaultTarget } from '../fault-target.js'
import { messageCommands } from '../types/message.js'
import type { NodeFault } from '../types/nodes.js'
import { selectNodes } from './select.js'

/** A fault in force on one node. */
interface Applied {
  readonly node: string
  measure?(): Promise<unknown>
  undo(): Promise<unknown>
}

interface Options {
  readonly id: string
  readonly random: Random
  readonly onHit?: (count: number) => void
}

/** Reports the total so far of one source of hits. */
type Count = (source: string, hits: number) => void

/** If one node fails, the others are healed and it rejects with code 'InjectionFailed'. */
export async function injectIntoNodes(
  cluster: FaultTarget,
  fault: NodeFault,
  { id, random, onHit }: Options,
): Promise<{ actors: string[]; hits(): number; measure(): Promise<number>; heal(): Promise<number> }> {
  const chosen = await selectNodes(cluster, fault, random)
  const counts = new Map<string, number>()
  const hits = (): number => [...counts.values()].reduce((sum, count) => sum + count, 0)
  let healed: Promise<number> | undefined
  const count: Count = (source, total) => {
    if (total <= (counts.get(source) ?? 0)) return
    counts.set(source, total)
    if (!healed) onHit?.(hits())
  }
  const results = await Promise.allSettled(
    chosen.map((node) =>
      fault.type === 'node-partition'
        ? partition(cluster, node, `${id}/${node}`, count)
        : stop(cluster, node, fault.type === 'power-loss', count),
    ),
  )
  const applied = results.flatMap((result) => (result.status === 'fulfilled' && result.value) || [])
  const heal = async (): Promise<number> => {
    const undoing = applied.map((one) => one.undo())
    await Promise.allSettled(undoing)
    await Promise.all(undoing)
    return hits()
  }
  for (const [i, result] of results.entries())
    if (result.status === 'rejected') {
      await heal()
      throw new CodedError('InjectionFailed', `Cannot inject ${fault.type} into ${chosen[i]}: ${messageOf(result.reason)}`)
    }
  const measure = (): Promise<number> => Promise.all(applied.map((one) => one.measure?.())).then(hits)
  return { actors: applied.map(({ node }) => node), hits, measure, heal: () => (healed ??= heal()) }
}

async function stop(cluster: FaultTarget, node: string, losesUnsynced: boolean, count: Count): Promise<Applied | undefined> {
  const nodes = cluster.nodes ?? cluster.machines
  if (!nodes) throw new CodedError('InvalidPlan', 'this fault needs a live cluster')
  const stopped = await nodes.powerOff(node, losesUnsynced)
  if (!stopped) return undefined
  count(node, losesUnsynced ? stopped.volumesCut : 1)
  return { node, undo: stopped.undo }
}

async function partition(cluster: FaultTarget, node: string, id: string, count: Count): Promise<Applied> {
  const { faults } = cluster
  const sides = { a: [`kubelet-${node}`, `proxy-${node}`], b: ['apiserver'] }
  const commands = messageCommands({ type: 'partition', ...sides, direction: 'both' }, id, cluster.actors())
  const { measure, heal } = await sendCommands(faults, id, commands, (hits) => count(node, hits))
  return { node, measure, undo: heal }
}
