/** Argument parsers and options shared by the commands. */
import { InvalidArgumentError, Option } from 'commander'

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

export function integer(text: string): number {
  const value = Number(text)
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(value)) throw new InvalidArgumentError('It must be a whole number.')
  return value
}

export function collected(text: string, before: readonly string[]): string[] {
  return [...before, text]
}

export function listed(text: string, before: readonly string[]): string[] {
  return [...before, ...text.split(',').filter((one) => one !== '')]
}

/** '5s', '500ms', '2m' to milliseconds. */
export function duration(text: string): number {
  const [, amount = '', unit = 's'] = /^(\d+(?:[.]\d+)?)(ms|s|m|h)?$/.exec(text) ?? []
  if (amount === '') throw new InvalidArgumentError('It must be a duration such as 5s, 500ms or 2m.')
  return Math.round(Number(amount) * { ms: 1, s: 1000, m: 60_000, h: 3_600_000 }[unit as 'ms' | 's' | 'm' | 'h'])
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
