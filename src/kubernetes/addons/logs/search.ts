/** Searches the store by scanning its segments, newest first. */

import { CodedError, messageOf } from '../../../base/errors.js'
import { matchesGlob } from '../../../base/glob.js'
import { matchesLabels, parseLabelSelector } from '../../api/meta/labels.js'
import { regexOf } from '../../api/regex.js'
import type { LogStore, Segment } from './log-store.js'
import type { CollectedLog, LogOrigin, LogQuery, LogSearchResult } from './protocol.js'

const limitMax = 10_000
const resultLengthMax = 16 * 1024 * 1024
const fieldLengthMax = 1_000
const nameFields = ['source', 'namespace', 'pod', 'container', 'node', 'actor'] as const
const textFields: readonly string[] = [...nameFields, 'text', 'regex', 'selector']
const numberFields: readonly string[] = ['since', 'until', 'limit']

function refuse(problem: string): never {
  throw new CodedError('InvalidOption', problem)
}

function validate(query: LogQuery): void {
  for (const [name, value] of Object.entries(query)) {
    if (value === undefined) continue
    if (numberFields.includes(name)) {
      if (!Number.isFinite(value)) refuse(`${name} must be a number`)
    } else if (!textFields.includes(name)) refuse(`unknown field ${JSON.stringify(name)}`)
    else if (typeof value !== 'string' || value.length > fieldLengthMax)
      refuse(`${name} must be a string of at most ${fieldLengthMax} characters`)
  }
  const { limit = 1, source } = query
  if (!Number.isInteger(limit) || limit < 1 || limit > limitMax) refuse(`limit must be an integer from 1 to ${limitMax}`)
  if (source && source !== 'pod' && source !== 'actor') refuse('source must be pod or actor')
}

function originFilter(query: LogQuery): (origin: LogOrigin) => boolean {
  const hasName = (glob?: string, name?: string): boolean => !glob || (name !== undefined && matchesGlob(glob, name))
  try {
    const selector = query.selector ? parseLabelSelector(query.selector) : undefined
    return (origin) =>
      nameFields.every((field) => hasName(query[field], origin[field])) &&
      (!selector || (origin.source === 'pod' && matchesLabels(selector, origin.labels)))
  } catch (error) {
    return refuse(`invalid selector: ${messageOf(error)}`)
  }
}

function messageFilter({ text, regex }: LogQuery): (message: string) => boolean {
  const pattern = regex ? regexOf(regex) : undefined
  if (typeof pattern === 'string') refuse(pattern)
  const lowerCase = text?.toLowerCase()
  return (message) => (!lowerCase || message.toLowerCase().includes(lowerCase)) && (!pattern || pattern.matcher(message).find())
}

/** The last records that fit the limits. */
function newest(records: CollectedLog[], limit: number): CollectedLog[] {
  const kept = records.sort((a, b) => a.at - b.at).slice(-limit)
  let length = 0
  return kept.slice(kept.findLastIndex(({ message }) => (length += message.length) > resultLengthMax) + 1)
}

export class LogSearch {
  readonly #store: LogStore
  /** The time of the newest line of each full segment that was scanned. Segments overlap in time, because logs can be collected late. */
  readonly #newestIn = new WeakMap<Segment, number>()

  constructor(store: LogStore) {
    this.#store = store
  }

  /** Throws 'InvalidOption'. */
  async run(query: LogQuery, isCancelled: () => boolean): Promise<LogSearchResult> {
    validate(query)
    const { since = 0, until = Number.POSITIVE_INFINITY, limit = 1_000 } = query
    const matchesOrigin = originFilter(query)
    const matchesMessage = messageFilter(query)
    let records: CollectedLog[] = []
    let truncated = false
    for (const [index, segment] of this.#store.segments.toReversed().entries()) {
      const from = truncated ? (records[0]?.at ?? since) : since
      if (isCancelled() || (this.#newestIn.get(segment) ?? from) < from) continue
      const found: CollectedLog[] = []
      let newestAt = 0
      for (const { origin, lines } of await this.#store.read(segment)) {
        const lastAt = lines.reduce((last, [timestamp]) => Math.max(last, Date.parse(timestamp)), 0)
        newestAt = Math.max(newestAt, lastAt)
        if (lastAt < from || !matchesOrigin(origin)) continue
        for (const [timestamp, , message] of lines.filter((line) => matchesMessage(line[2]))) {
          const at = Date.parse(timestamp)
          if (at >= from && at <= until) found.push({ at, ...origin, message })
        }
      }
      if (index > 0) this.#newestIn.set(segment, newestAt)
      const all = found.concat(records)
      records = newest(all, limit)
      truncated ||= records.length < all.length
    }
    return { records, truncated }
  }
}
