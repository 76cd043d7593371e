/** Opens the runtime that a kubelet's configuration selects. Only that runtime's modules are loaded. */
import type { Clock } from '../../../../base/clock.js'
import type { Random } from '../../../../base/random.js'
import type { Runtime } from '../runtime.js'

export interface RuntimeChoice {
  readonly runtime: 'cri' | 'oci' | 'process' | 'sim'
  readonly node: string
  readonly directory: string
  readonly socket?: string
  readonly skipsSimulatedWaits?: boolean
  readonly machineFolder?: string
}

export async function openRuntime(
  { runtime, node, directory, socket, skipsSimulatedWaits = false, machineFolder }: RuntimeChoice,
  { clock, random }: { readonly clock: Clock; readonly random: Random },
): Promise<Runtime> {
  switch (runtime) {
    case 'sim': {
      const { createSimulatedRuntime } = await import('../simulated.js')
      const { briefDurations, realTimeDurations } = await import('../simulated-plan.js')
      return createSimulatedRuntime({
        clock,
        random: random.fork('runtime'),
        node,
        ...(machineFolder && { machine: (await import('./simulated-files.js')).openMachine(machineFolder) }),
        durations: skipsSimulatedWaits ? briefDurations : realTimeDurations,
      })
    }
    case 'cri':
    case 'oci':
    case 'process': {
      if (socket === undefined)
        throw new Error(`Cannot start the kubelet of "${node}": runtime '${runtime}' needs the runtime server's socket`)
      if (runtime === 'cri') return (await import('./cri/runtime.js')).connectCriRuntime({ socket, node, directory })
      if (runtime === 'oci') return (await import('./oci/client.js')).connectOciRuntime({ socket, node })
      const { connectRuntime } = await import('./client.js')
      return connectRuntime({ socket, node })
    }
  }
}
