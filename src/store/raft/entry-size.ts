/** Measures entries for the byte limits in config.ts. */
import type { Entry } from './types.js'

/** The approximate size of an entry in a message: its data plus a fixed overhead. */
export function entryBytes(entry: Entry): number {
  return entry.data.byteLength + 16
}

/** The size of the entries' data without overhead. A new leader's empty entry counts as 0. */
export function payloadBytes(entries: readonly Entry[]): number {
  return entries.reduce((bytes, entry) => bytes + entry.data.byteLength, 0)
}

/** Returns the longest prefix that fits into `bytesMax`. The first entry is always included. */
export function limitBytes(entries: readonly Entry[], bytesMax: number): readonly Entry[] {
  let bytes = 0
  const end = entries.findIndex((entry, at) => {
    bytes += entryBytes(entry)
    return bytes > bytesMax && at > 0
  })
  return end < 0 ? entries : entries.slice(0, end)
}
