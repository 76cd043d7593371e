/**
 * Kubelet ports for simulated nodes: volumes without files, and network probes that always succeed. They are used with
 * runtime/simulated.ts under `--runtime sim` and in the simulator.
 */
import type { Prober } from './probes.js'
import type { Volumes } from './volumes.js'

export function createSimulatedVolumes(): Volumes {
  return {
    setUp: async (directory) => directory,
    writeFile: async () => {},
    locate: ({ path }) => ({ location: path, readOnly: false }),
    link: async () => {},
    readFile: async () => '',
    remove: async () => {},
    list: async () => [],
  }
}

export function createSimulatedProber(): Prober {
  const succeed = async () => ({ ok: true, message: '' })
  return { isConstant: true, http: succeed, tcp: succeed, grpc: succeed }
}
