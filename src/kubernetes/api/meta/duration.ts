/** Parses and formats Go durations (`1h30m0s`, `1.5s`, `100ms`), as used by metav1.Duration. Numbers are milliseconds. */

const second = 1_000_000_000n
const unitNanoseconds: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1_000n,
  µs: 1_000n,
  μs: 1_000n,
  ms: 1_000_000n,
  s: second,
  m: 60n * second,
  h: 3600n * second,
}

/** Like Go's time.ParseDuration. Returns undefined for invalid text, and for more than 64 bits of nanoseconds (about 292 years). */
export function parseNanoseconds(text: string): bigint | undefined {
  const [, sign, rest = ''] = /^([+-]?)(.*)$/s.exec(text) ?? []
  if (rest === '0') return 0n
  if (!/^(?:(?:\d+(?:\.\d*)?|\.\d+)(?:ns|us|µs|μs|ms|s|m|h))+$/.test(rest)) return undefined
  let total = 0n
  for (const [, whole = '', fraction = '', unit = ''] of rest.matchAll(/(\d*)(?:\.(\d*))?(ns|us|µs|μs|ms|s|m|h)/g)) {
    const scale = unitNanoseconds[unit] ?? 0n
    const digits = fraction.slice(0, 18)
    total += BigInt(whole || '0') * scale + (BigInt(digits || '0') * scale) / 10n ** BigInt(digits.length)
  }
  const value = sign === '-' ? -total : total
  return BigInt.asIntN(64, value) === value ? value : undefined
}

/** parseNanoseconds() in milliseconds. */
export function parseDuration(text: string): number | undefined {
  const nanoseconds = parseNanoseconds(text)
  return nanoseconds === undefined ? undefined : Number(nanoseconds / 1_000_000n) + Number(nanoseconds % 1_000_000n) / 1e6
}

/** parseDuration() for timeouts and intervals, which cannot be negative. */
export const parseInterval = (text: string): number | undefined => (text.startsWith('-') ? undefined : parseDuration(text))

/** Returns Go's error message for an invalid duration. */
export function durationError(text: string): string {
  const quoted = JSON.stringify(text)
  if (/^[+-]?(\d+(\.\d*)?|\.\d+)$/.test(text)) return `time: missing unit in duration ${quoted}`
  const unit = /^[+-]?(?:(?:\d+(?:\.\d*)?|\.\d+)(?:ns|us|µs|μs|ms|s|m|h))*(?:\d+(?:\.\d*)?|\.\d+)([^.\d]+)/.exec(text)?.[1]
  return unit === undefined ? `time: invalid duration ${quoted}` : `time: unknown unit ${JSON.stringify(unit)} in duration ${quoted}`
}

/** Formats like Go's Duration.String(): `0s`, `1.5ms`, `2m0s`, `1h0m0.25s`. */
export function formatDuration(ms: number): string {
  const nanos = BigInt(Math.round(ms * 1e6))
  if (nanos === 0n) return '0s'
  const sign = nanos < 0n ? '-' : ''
  const size = nanos < 0n ? -nanos : nanos
  if (size < 1_000n) return `${sign}${size}ns`
  if (size < 1_000_000n) return `${sign}${decimal(size, 3)}µs`
  if (size < 1_000_000_000n) return `${sign}${decimal(size, 6)}ms`
  const minutes = size / 60_000_000_000n
  const seconds = `${decimal(size % 60_000_000_000n, 9)}s`
  if (minutes === 0n) return sign + seconds
  if (minutes < 60n) return `${sign}${minutes}m${seconds}`
  return `${sign}${minutes / 60n}h${minutes % 60n}m${seconds}`
}

/** Formats value / 10^digits without trailing zeros. */
function decimal(value: bigint, digits: number): string {
  const divisor = 10n ** BigInt(digits)
  const fraction = String(value % divisor)
    .padStart(digits, '0')
    .replace(/0+$/, '')
  return fraction === '' ? String(value / divisor) : `${value / divisor}.${fraction}`
}
