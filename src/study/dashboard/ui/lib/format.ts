import type { NamedFault } from '../../../../faults/components.js'
import { humanDuration } from '../../../../kubernetes/api/printers/human-duration.js'
import { summary } from './cluster.js'

const clock = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit', second: '2-digit', fractionalSecondDigits: 3 })
const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 })

export const count = (value: number): string => whole.format(value)
export const plural = (value: number, noun: string): string => `${count(value)} ${noun}${value === 1 ? '' : 's'}`
export const percent = (share: number): string => `${Math.round(share * 100)}%`
export const mebibytes = (bytes: number): string => `${count(bytes / 2 ** 20)} MiB`
export const duration = (ms: number): string => (ms < 1000 ? `${Number(ms.toPrecision(3))} ms` : `${Number((ms / 1000).toFixed(1))} s`)
export const timeOfDay = (at: number): string => clock.format(at)

export const shortList = (names: readonly string[]): string =>
  names.length > 3 ? `${names[0]} and ${names.length - 1} others` : names.join(', ')
export const faultList = (faults: readonly NamedFault[]): string =>
  faults.map(({ type, targets }) => `${type} of ${shortList(targets)}`).join('; ')

/** As kubectl prints it, by the cluster's clock. */
export const age = (since: number): string => (since && summary.value ? humanDuration(Math.max(0, summary.value.now - since)) : '')

/** Whether the text contains every word of the filter, in any case. */
export function matcher(filter = ''): (text: string) => boolean {
  const words = filter.toLowerCase().split(/\s+/).filter(Boolean)
  return (text) => words.every((word) => text.toLowerCase().includes(word))
}
