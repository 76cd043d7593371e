/**
 * Reads and writes trace files. A file is NDJSON: a header line, and then one line per record in recording order. The reader rejects other
 * versions, malformed records and truncated lines.
 */
import { CodedError } from '../../base/errors.js'
import { isRecord } from '../../base/records.js'
import { type TraceFile, type TraceHeader, type TraceRecord, traceKinds } from './event.js'

const traceVersion = 1

/** Formats the header line, without the newline. */
function formatHeader(header: TraceHeader): string {
  return JSON.stringify(header)
}

/** Formats a record's line, without the newline. The field order is fixed, so equal records give equal lines. */
export function formatRecord(record: TraceRecord): string {
  const { at, actor, incarnation, slot, kind, peer, type, method, id, sent, request, span, objects, detail, value, clock } = record
  return JSON.stringify({ at, actor, incarnation, slot, kind, peer, type, method, id, sent, request, span, objects, detail, value, clock })
}

export function formatTrace({ header, records }: TraceFile): string {
  const lines = [formatHeader(header)]
  for (const record of records) lines.push(formatRecord(record))
  return `${lines.join('\n')}\n`
}

/** Throws code 'TraceVersion' for another format version, and 'TraceDamaged' for malformed input. */
export function parseTrace(text: string): TraceFile {
  const lines = text.split('\n')
  // Every line ends in a newline, so a missing one means that the file was truncated.
  if (lines.pop() !== '') throw damaged(lines.length + 1, 'the final newline is missing')
  const header = parseHeader(lines[0] ?? '')
  return { header, records: lines.slice(1).map((line, i) => parseRecord(line, i + 2)) }
}

/** Parses the first line of a trace. */
function parseHeader(line: string): TraceHeader {
  const header = parseLine(line, 1)
  const version = header['troupeTrace']
  if (version === undefined) throw damaged(1, 'the header has no "troupeTrace" field')
  if (version !== traceVersion)
    throw new CodedError('TraceVersion', `Cannot read the trace: format version is ${JSON.stringify(version)}, expected ${traceVersion}`)
  if ((header['source'] !== 'simulation' && header['source'] !== 'cluster') || typeof header['epochMs'] !== 'number')
    throw damaged(1, 'its header lacks "source" or "epochMs"')
  for (const [name, is] of Object.entries({
    troupeVersion: isText,
    title: isText,
    question: isText,
    actors: listOf(isText),
    hiddenTypes: listOf(isText),
  }))
    if (header[name] !== undefined && !is(header[name])) throw damaged(1, `"${name}" is ${JSON.stringify(header[name])}`)
  return header as unknown as TraceHeader
}

/** Parses one record. `number` is the line number, for error messages. */
function parseRecord(line: string, number: number): TraceRecord {
  const record = parseLine(line, number)
  for (const [name, is] of Object.entries(required))
    if (!is(record[name])) throw damaged(number, `"${name}" is ${record[name] === undefined ? 'missing' : JSON.stringify(record[name])}`)
  for (const [name, is] of Object.entries(optional))
    if (record[name] !== undefined && !is(record[name])) throw damaged(number, `"${name}" is ${JSON.stringify(record[name])}`)
  if (record['kind'] === 'state' && record['value'] === undefined) throw damaged(number, '"value" is missing')
  return record as unknown as TraceRecord
}

function parseLine(line: string, number: number): Record<string, unknown> {
  let value: unknown
  try {
    value = JSON.parse(line)
  } catch {
    throw damaged(number, 'invalid JSON')
  }
  if (!isRecord(value)) throw damaged(number, 'expected a JSON object')
  return value as Record<string, unknown>
}

function damaged(line: number, why: string): CodedError {
  return new CodedError('TraceDamaged', `Cannot read the trace: line ${line}: ${why}`, { details: { line } })
}

type Check = (value: unknown) => boolean
const isText: Check = (value) => typeof value === 'string'
const isNumber: Check = (value) => typeof value === 'number' && Number.isFinite(value)
const isInteger: Check = (value) => Number.isSafeInteger(value)
const listOf =
  (is: Check): Check =>
  (value) =>
    Array.isArray(value) && value.every(is)

const kinds: ReadonlySet<unknown> = new Set(traceKinds)
const required: Readonly<Record<string, Check>> = {
  at: isNumber,
  actor: isText,
  incarnation: isInteger,
  slot: isInteger,
  kind: (value) => kinds.has(value),
  clock: listOf(isInteger),
}
const optional: Readonly<Record<string, Check>> = {
  peer: isText,
  type: isText,
  method: isText,
  id: isInteger,
  sent: isInteger,
  request: isText,
  span: isText,
  objects: listOf(isText),
  detail: isText,
  value: isText,
}
