/** Reads the state of Troupe's components and the active faults, for `troupe why`. It sends no messages, so it works with paused actors. */
import type { Clock } from '../base/clock.js'
import type { FaultSpec } from '../kernel/faults.js'
import type { FaultHost } from '../kernel/host.js'
import type { Supervisor, TreeNode } from '../kernel/supervision/supervisor.js'
import type { Election } from '../kubernetes/client/leadership.js'

/** A fault with the id and type that the user sees. */
export interface NamedFault {
  readonly id: string
  readonly type: string
  /** Actors, nodes, or pods as `namespace/name`. */
  readonly targets: readonly string[]
}

export interface Component extends Pick<TreeNode, 'name' | 'state' | 'dormant' | 'lastExit' | 'degraded'> {
  readonly role: string
  readonly specs: readonly FaultSpec[]
  readonly hang: NamedFault | undefined
  /** With leader election, the name of the Lease that must be held before the component can work. */
  readonly lease: string | undefined
}

export interface ComponentStates {
  readonly components: readonly Component[]
  readonly faults: readonly NamedFault[]
}

export interface Components {
  /** Records an active fault, and returns the function to call when the fault is healed. */
  recordFault(fault: NamedFault, describe: () => string): () => void
  /** One line for each active fault. */
  describeFaults(): string[]
  /** Records a hang. A hang is never healed: it ends after `forMs`, or when the actor restarts. */
  recordHang(fault: NamedFault, forMs: number): void
  states(): ComponentStates
}

const workersIn = (node: TreeNode | undefined): TreeNode[] => (node?.type === 'worker' ? [node] : (node?.children.flatMap(workersIn) ?? []))

export function createComponents(supervisor: () => Supervisor | undefined, host: FaultHost, clock: Clock): Components {
  const faults = new Map<NamedFault, () => string>()
  const hangs = new Map<string, { readonly fault: NamedFault; readonly incarnation: number; readonly untilMs: number }>()
  function hangOf({ name, incarnation }: TreeNode): NamedFault | undefined {
    const hang = hangs.get(name)
    return hang?.incarnation === incarnation && clock.monotonic() < hang.untilMs ? hang.fault : undefined
  }
  return {
    describeFaults: () => [...faults.values()].map((describe) => describe()),
    recordFault(fault, describe) {
      faults.set(fault, describe)
      return () => void faults.delete(fault)
    },
    recordHang(fault, forMs) {
      for (const { name, incarnation } of workersIn(supervisor()?.tree()))
        if (fault.targets.includes(name)) hangs.set(name, { fault, incarnation, untilMs: clock.monotonic() + forMs })
    },
    states() {
      const starts = (supervisor()?.workers() ?? []).map(({ spec }) => spec.start)
      const leases = new Map(starts.map(({ name, config }) => [name, (config as { election?: Election } | undefined)?.election?.name]))
      const components = workersIn(supervisor()?.tree()).map((node) => ({
        ...node,
        role: node.role ?? '',
        specs: host.faultsOf?.(node.name) ?? [],
        hang: hangOf(node),
        lease: leases.get(node.name),
      }))
      return { components, faults: [...faults.keys()] }
    },
  }
}
