/** The nodes of a simulated cluster: their zones, and stopping them. */

import { zoneLabel } from '../../base/cluster-names.js'
import type { FaultTarget } from '../../faults/fault-target.js'
import type { Supervisor } from '../../kernel/supervision/supervisor.js'
import type { Taint } from '../../kubernetes/api/types/core-v1.js'

/** Settings of one node's kubelet. */
export interface SimNode {
  readonly name: string
  readonly labels?: Readonly<Record<string, string>>
  readonly initialLabels?: Readonly<Record<string, string>>
  readonly taints?: readonly Taint[]
  readonly capacity?: Readonly<Record<string, string>>
}

/** The zones take turns. */
export const zoneAt = (index: number): string => `zone-${'abc'[index % 3]}`

export const defaultNodes = (count: number): SimNode[] =>
  Array.from({ length: count }, (_, i) => ({ name: `node-${i + 1}`, initialLabels: { [zoneLabel]: zoneAt(i) } }))

export function createMachines(supervisor: Supervisor, endContainers: (node: string) => void): NonNullable<FaultTarget['machines']> {
  const stopped = new Set<string>()
  return {
    async powerOff(node) {
      if (stopped.has(node)) return false
      stopped.add(node)
      await supervisor.stopChild(`${node}-actors`)
      endContainers(node)
      return { volumesCut: 0, undo: () => supervisor.restart(`${node}-actors`).finally(() => stopped.delete(node)) }
    },
  }
}
