/** A bare number is milliseconds in a plan, but seconds on the command line. This finds the numbers that were probably meant as seconds. */
import { isRecord } from '../../base/records.js'

const durationFields = ['duration', 'deadline', 'stableFor', 'observe', 'at', 'for', 'every', 'hold', 'timeout']
const lists = ['steps', 'probes', 'clients']

/** Returns a warning for each duration that is a bare number below 1000, in a plan's input and in its steps, probes and clients. */
export function bareDurationWarnings(plan: unknown, path = ''): string[] {
  if (!isRecord(plan)) return []
  const own = durationFields.flatMap((name) => {
    const value = plan[name]
    const isSmall = typeof value === 'number' && value > 0 && value < 1_000
    return isSmall ? [`${path}${name} is ${value} milliseconds. Write ${value}s for seconds, or ${value}ms if you mean that`] : []
  })
  const nested = lists.flatMap((name) => [plan[name] ?? []].flat().flatMap((item, i) => bareDurationWarnings(item, `${name}[${i}].`)))
  return [...own, ...nested]
}
