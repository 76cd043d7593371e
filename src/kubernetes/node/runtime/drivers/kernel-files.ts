/** Reads the text files of /proc and /sys. */
import { readFile } from 'node:fs/promises'

/** Empty for a file that the kernel lacks, or whose process or group has gone. */
export const readText = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '')

/** The number at the start of the text, or the one after `key` at the start of a line. */
export function numberIn(text: string, key?: string): number | undefined {
  const digits = (key ? new RegExp(`^${key}:?\\s+(\\d+)`, 'm') : /^(\d+)/).exec(text)?.[1]
  return digits === undefined ? undefined : Number(digits)
}

export const scaled = (value: number | undefined, factor: number): number | undefined => (value === undefined ? undefined : value * factor)

/** The sum of the known values, or undefined if there is none. */
export function sumOf(values: readonly (number | undefined)[]): number | undefined {
  return values.reduce((sum, value) => (value === undefined ? sum : (sum ?? 0) + value), undefined)
}

/** USER_HZ is fixed at 100 on Linux. */
export const tickSeconds = 0.01
