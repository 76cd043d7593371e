/** One line of progress for an event of a run. */
import { describeFault } from '../plan/describe-fault.js'
import type { ChaosEvent } from '../result.js'

/** Returns the line, or undefined for an event that is not shown. */
export function describeEvent(event: ChaosEvent): string | undefined {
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
