/** What each step of a plan really did. */

import { type Fault, faultCatalog } from '../catalog.js'
import { describeFault } from '../plan/describe-fault.js'
import type { ChaosResult, StepResult } from '../result.js'
import { formatDuration } from '../verdicts/duration.js'
import { count, rowsShown, table } from '../verdicts/report/parts.js'

/** Such as `12 × packet dropped`. */
export const describeHits = (type: Fault['type'], hits: number): string => `${hits} × ${faultCatalog[type].hit}`

function timeInForce({ inForceMs, plannedMs }: Partial<StepResult>): string {
  if (inForceMs === undefined) return ''
  return [inForceMs, ...(plannedMs === undefined ? [] : [plannedMs])].map((ms) => formatDuration(Math.round(ms))).join(' of ')
}

function stepsOf({ plan, steps, application }: ChaosResult) {
  return plan.steps.map(({ name, fault }) => {
    const step: Partial<StepResult> = steps.find((one) => one.name === name) ?? {}
    const { injections = 0, hits = 0, optional } = step
    // The releases without `application` counted other things as hits.
    const effect = application ? describeHits(fault.type, hits) : count(hits, 'hit')
    return { name: optional ? `${name} (optional)` : name, fault, injections, hits, effect, time: timeInForce(step) }
  })
}

export function stepLines(result: ChaosResult): string[] {
  return stepsOf(result).map(({ name, effect, time }) => `${name}: ${effect}${time && `, in force for ${time}`}`)
}

export function stepTable(result: ChaosResult): string {
  const steps = stepsOf(result)
  const rows = steps.map(({ name, fault, injections, effect, time }) => [
    name,
    describeFault(fault),
    String(injections),
    effect,
    time || '–',
  ])
  const all = table(['step', 'fault', 'injections', 'hits', 'in force'], rows)
  if (steps.length <= rowsShown) return all
  const sums = [...new Set(steps.map(({ fault }) => fault.type))].sort().map((type) => {
    const own = steps.filter(({ fault }) => fault.type === type)
    const sum = (field: 'injections' | 'hits'): number => own.reduce((total, step) => total + step[field], 0)
    const hits = result.application ? describeHits(type, sum('hits')) : String(sum('hits'))
    return [type, String(sum('injections')), String(own.filter((step) => step.hits > 0).length), hits]
  })
  return `${table(['kind', 'injections', 'steps with hits', 'total hits'], sums)}
<details class="inline"><summary>All steps</summary>${all}</details>`
}
