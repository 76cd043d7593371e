/** Gives the CLI's commands access to what a failure report needs of a cluster in this process: its Secrets' values, pods and logs. */
import { assert } from '../../../base/assert.js'
import { createSystemClock } from '../../../base/platform/system-clock.js'
import { DiagnosticsRecorder } from '../../../faults/verdicts/diagnostics/recorder.js'
import type { SecretEntry } from '../../../faults/verdicts/secrets.js'
import { internals } from '../cluster.js'
import type { Started } from '../lifecycle.js'
import type { Cluster } from '../types.js'

function partsOf(cluster: Cluster): Started {
  const system = internals.get(cluster)
  assert(system !== undefined, 'the cluster runs in this process')
  return system
}

/** The values that the cluster's Secrets have had since it started. */
export const secretEntriesOf = (cluster: Cluster): SecretEntry[] => partsOf(cluster).secrets.entries()

/** Records the pods, Events and logs outside a chaos run. */
export function recordDiagnostics(cluster: Cluster): DiagnosticsRecorder {
  const { transport, localLogs, secrets } = partsOf(cluster)
  return new DiagnosticsRecorder({ transport, localLogs, secrets, clock: createSystemClock(), followsThroughApi: true })
}
