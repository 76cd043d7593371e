/** The progress lines of `troupe chaos run`, on stderr. */
import { describeFault } from '../../chaos/plan/describe-fault.js'
import type { ChaosEvent } from '../../chaos/result.js'

export const note = (line: string): void => void process.stderr.write(`${line}\n`)

export function printProgress(event: ChaosEvent, label = ''): void {
  const words = describeEvent(event)
  if (words) process.stderr.write(`${(event.atMs / 1_000).toFixed(3).padStart(9)}  ${label}${words}\n`)
}

function describeEvent(event: ChaosEvent): string | undefined {
  switch (event.type) {
    case 'injected':
      return `${event.step}: ${describeFault(event.fault)} → ${event.actors.join(', ') || 'nothing matched'}${event.detail ? ` (${event.detail})` : ''}`
    case 'healed':
      return event.hits > 0 ? `${event.step}: finished, hits: ${event.hits}` : `${event.step}: finished without taking effect`
    case 'actor':
      return `${event.actor} ${event.event}${event.reason ? ` (${event.reason})` : ''}`
    case 'probe':
      return event.ok ? undefined : `probe ${event.probe}: ${event.found}`
    case 'begun':
      return `plan ${event.plan}${event.within === 'unsafe' ? ' (contains unsafe faults)' : ''}`
    case 'ended':
      return `${event.verdict.outcome}`
    case 'phase':
      return event.phase === 'healed' ? 'all faults healed; waiting for the cluster to converge' : undefined
    case 'acted':
      return undefined
  }
}
