/** The CPU and memory usage of a simulated container, from its pod's annotations. See docs/reference/addons.md. */
import { parseDuration } from '../../api/meta/duration.js'
import { Quantity } from '../../api/meta/quantity.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { EventRecorder } from '../../client/events.js'

const amountMax = { cpu: 10_000, memory: 2 ** 44 }

/** Cores or bytes, `ageMs` after the container started. An invalid script counts as 0 and gives an event. */
export function scriptedUsage(recorder: EventRecorder, pod: Pod, container: string, resource: 'cpu' | 'memory', ageMs: number): number {
  const { annotations = {} } = pod.metadata
  const shared = `troupe.dev/${resource}-usage`
  const key = `${shared}.${container}` in annotations ? `${shared}.${container}` : shared
  const amount = amountAt(annotations[key] ?? '0', ageMs, amountMax[resource])
  if (amount !== undefined) return amount
  const expected = `a quantity from 0 to ${amountMax[resource]}, or steps in order of time such as "1,30s=4,2m=1"`
  recorder.event(pod, 'Warning', 'InvalidUsageScript', `The annotation ${key} must be ${expected}`)
  return 0
}

function amountAt(script: string, ageMs: number, max: number): number | undefined {
  let current = 0
  let previousMs = -1
  for (const step of script.split(',')) {
    const equals = step.indexOf('=')
    const fromMs = equals < 0 ? 0 : parseDuration(step.slice(0, equals).trim())
    const amount = Quantity.tryParse(step.slice(equals + 1).trim())?.toNumber()
    if (fromMs === undefined || fromMs <= previousMs || amount === undefined || amount < 0 || amount > max) return undefined
    if (fromMs <= ageMs) current = amount
    previousMs = fromMs
  }
  return current
}
