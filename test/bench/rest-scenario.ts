/** A scenario with an idle three-node cluster. Only heartbeats, lease renewals and resyncs run. */
import type { OwnScenario } from '../../src/cluster/sim/own-scenario.js'

/** Virtual milliseconds. */
const restMs = 1_500_000

export const scenario: OwnScenario = {
  name: 'rest',
  topology: 'cluster',
  nodes: 3,
  run: ({ context }) => new Promise((resolve) => void context.clock.after(restMs, resolve)),
}
