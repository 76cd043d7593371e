/** Argument parsers and options shared by the commands. */

import { InvalidArgumentError, Option } from 'commander'
import { parseInterval } from '../../kubernetes/api/meta/duration.js'

/** Runs a command's action and records its exit code. */
export type Run = (work: () => Promise<number>) => Promise<void>

/** Inside `troupe up --name NAME -- COMMAND`, NAME means that command's cluster, which is registered as NAME.PID. */
export function registeredName(name: string): string {
  const own = process.env['TROUPE_CLUSTER']
  return own?.startsWith(`${name}.`) ? own : name
}

/** Selects a running cluster. */
export const clusterName = (): Option =>
  new Option('--name <name>', 'Cluster name').default('troupe').env('TROUPE_CLUSTER').argParser(registeredName)

export const gracePeriod = (): Option =>
  new Option('--grace-period <time>', "Time that containers get to exit (default: the cluster's --stop-grace-period)").argParser(duration)

export function integer(text: string): number {
  const value = Number(text)
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(value)) throw new InvalidArgumentError('It must be a whole number.')
  return value
}

export const integers = (text: string): number[] => text.split(',').map(integer)

export function collected(text: string, before: readonly string[]): string[] {
  return [...before, text]
}

/** For a repeatable option without a default. */
export const repeated = (text: string, earlier: readonly string[] = []): string[] => collected(text, earlier)

export function listed(text: string, before: readonly string[]): string[] {
  return [...before, ...text.split(',').filter((one) => one !== '')]
}

/** A Go duration such as 1m30s, in whole milliseconds. Only zero needs no unit. */
export function duration(text: string): number {
  if (/^\d*\.?\d+$/.test(text) && Number(text) !== 0) throw new InvalidArgumentError(`It needs a unit. Write ${text}s for seconds.`)
  const ms = parseInterval(text)
  if (ms === undefined) throw new InvalidArgumentError('It must be a duration such as 5s, 500ms or 1m30s.')
  return Math.round(ms)
}

/** A list of some of these words, separated by commas. */
export function wordsOf(known: readonly string[]): (text: string) => string[] {
  return (text) => {
    const words = text.split(',')
    const unknown = words.find((word) => !known.includes(word))
    if (unknown !== undefined) throw new InvalidArgumentError(`"${unknown}" is not one of ${known.join(', ')}.`)
    return words
  }
}

/** A time as RFC 3339 has it, to milliseconds since the epoch. */
export function instant(text: string): number {
  const value = Date.parse(text)
  if (Number.isNaN(value) || !/^\d{4}-\d\d-\d\dT/.test(text))
    throw new InvalidArgumentError('It must be a time such as 2026-01-31T12:00:00Z.')
  return value
}

/** The flag of every bug finder that prints a report. */
export const verboseReport = (): Option =>
  new Option('--verbose', 'Print the whole report, with all that was and was not checked').conflicts('json')
