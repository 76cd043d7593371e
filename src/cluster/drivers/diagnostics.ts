/** Records a local cluster's pods, Events and logs outside a chaos run. */
import { assert } from '../../base/assert.js'
import { DiagnosticsRecorder } from '../../checks/diagnostics/recorder.js'
import { createSystemClock } from '../../nodejs/system-clock.js'
import { internals } from '../cluster.js'
import type { Cluster } from '../types.js'

export function recordDiagnostics(cluster: Cluster): DiagnosticsRecorder {
  const system = internals.get(cluster)
  assert(system !== undefined, 'the cluster runs in this process')
  const { transport, localLogs } = system
  return new DiagnosticsRecorder({ transport, localLogs, clock: createSystemClock(), followsThroughApi: true })
}
