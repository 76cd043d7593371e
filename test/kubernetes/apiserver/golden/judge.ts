/** Compares a response with the recorded one, and separates known 1.36 changes from errors. */
import { bodyReasonOf, reword, rowReasonOf } from './differences.js'
import { extractValues, sameValue } from './go-values.js'
import type { Loose, Replayed } from './replay.js'

export interface Verdict extends Replayed {
  /** The rule changed after 1.26, so the recording does not give the expected response. */
  readonly unchecked?: true
  /** The parts that differ from the recording: 'status', 'reason', 'causes', 'message', 'body' or 'columns'. */
  readonly differs: readonly string[]
  /** The known changes between 1.26 and 1.36 that explain the differences. */
  readonly reasons: readonly string[]
  /** The unexplained differences, if any. */
  readonly wrong: string | undefined
}

const volatile = new Set([
  'uid',
  'resourceVersion',
  'creationTimestamp',
  'deletionTimestamp',
  'selfLink',
  'time',
  'clusterIP',
  'clusterIPs',
  'nodePort',
  'healthCheckNodePort',
  'conditions',
  'generation',
  'controller-uid',
  'batch.kubernetes.io/controller-uid',
])

export function compare(replayed: Replayed): Verdict {
  const { row, status, body } = replayed
  const area = row.id.split('/')[0] ?? ''
  const same: Record<string, boolean> = { status: status === row.status }
  if (row.status >= 400) {
    same['reason'] = body?.reason === row.response?.reason
    same['causes'] = causesOf(body) === causesOf(row.response)
    same['message'] = firstLine(body?.message) === firstLine(row.response?.message)
  } else if (area === 'table') same['columns'] = columnsOf(body) === columnsOf(row.response)
  else if (row.response) same['body'] = plain(body, area) === plain(row.response, area)
  const differs = Object.keys(same).filter((what) => !same[what])
  if (differs.length === 0) return { ...replayed, differs, reasons: [], wrong: undefined }
  const byRow = rowReasonOf(row.id)
  if (byRow && status >= 200 && status < 500) return { ...replayed, differs, reasons: [byRow], unchecked: true, wrong: undefined }
  return { ...replayed, differs, ...(row.status >= 400 ? compareError(replayed) : compareObject(replayed, area)) }
}

function compareError({ row, status, body }: Replayed): Pick<Verdict, 'reasons' | 'wrong'> {
  const { text, reasons: reworded } = reword(row.response?.message ?? '')
  const reasons = [...reworded]
  const [theirs, ours] = [extractValues(text), extractValues(body?.message)]
  const values = theirs.values.map((value, i) => sameValue(value, ours.values[i] ?? ''))
  const sameValues = theirs.values.length === ours.values.length && values.every(Boolean)
  const isDeduplicated = causesOf(body) !== causesOf(row.response) && distinct(causesOf(body)) === distinct(causesOf(row.response))
  if (isDeduplicated) reasons.push('duplicate errors are reported once since 1.36')
  const sameCauses = causesOf(body) === causesOf(row.response) || reasons.length > 0
  if (status === row.status && body?.reason === row.response?.reason && sameCauses && theirs.text === ours.text && sameValues) {
    if (theirs.values.some((value, i) => value !== ours.values[i])) reasons.push('values in messages are JSON since 1.31')
    return { reasons, wrong: undefined }
  }
  return {
    reasons: [],
    wrong: `want ${row.status} ${row.response?.reason} ${text}\n    got  ${status} ${body?.reason ?? ''} ${firstLine(body?.message) ?? ''}`,
  }
}

function compareObject({ row, status, body }: Replayed, area: string): Pick<Verdict, 'reasons' | 'wrong'> {
  if (status !== row.status) return { reasons: [], wrong: `want ${row.status}\n    got  ${status} ${body?.message ?? ''}` }
  const [theirs, ours] = [row.response, body].map((object) => JSON.parse(plain(object, area) ?? 'null'))
  const reasons: string[] = []
  const wrong: string[] = []
  for (const { path, text } of area === 'table' ? tableDifferences(row.response, body) : differences(theirs, ours)) {
    const reason = bodyReasonOf(row.id, row.response?.kind ?? '', path)
    if (!reason) wrong.push(text)
    else if (!reasons.includes(reason)) reasons.push(reason)
  }
  return { reasons, wrong: wrong.length > 0 ? wrong.join('\n    ') : undefined }
}

/** A message's first line, without server-specific pointers, UIDs and revisions. */
export const firstLine = (message: string | undefined): string | undefined =>
  message
    ?.split('\n')[0]
    ?.replace(/0xc[0-9a-f]+/g, '0xc000000000')
    .replace(/(UID in object meta: )[0-9a-f-]{36}|(, current: )\d+/g, '$1$2')
const causesOf = (status: Loose): string =>
  (status?.details?.causes ?? [])
    .map(({ field, reason }: Loose) => `${field} ${reason}`)
    .sort()
    .join('|')
const distinct = (causes: string): string => [...new Set(causes.split('|'))].join('|')
export const columnsOf = (table: Loose): string =>
  JSON.stringify((table?.columnDefinitions ?? []).map(({ name, priority }: Loose) => [name, priority]))

/** An object's JSON with sorted keys and without volatile fields. */
export function plain(object: Loose, area: string): string | undefined {
  return JSON.stringify(object, (name, value) => {
    // managedFields are ordered by time, which varies, so sort them by manager.
    if (name === 'managedFields' && area === 'apply') return [...value].sort((a, b) => (a.manager < b.manager ? -1 : 1))
    if (volatile.has(name) || name === 'managedFields') return undefined
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
  })
}

export interface Difference {
  readonly path: string
  /** `path: theirs → ours`. */
  readonly text: string
}

function tableDifferences(theirs: Loose, ours: Loose): Difference[] {
  const text = `columns: ${columnsOf(theirs)} → ${columnsOf(ours)}`
  return columnsOf(theirs) === columnsOf(ours) ? [] : [{ path: 'columns', text }]
}

/** Lists the paths at which two JSON values differ. */
export function differences(theirs: unknown, ours: unknown, path = ''): Difference[] {
  if (JSON.stringify(theirs) === JSON.stringify(ours)) return []
  const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null
  if (!isObject(theirs) || !isObject(ours)) return [{ path, text: `${path}: ${JSON.stringify(theirs)} → ${JSON.stringify(ours)}` }]
  const names = [...new Set([...Object.keys(theirs), ...Object.keys(ours)])]
  return names.flatMap((name) => differences(theirs[name], ours[name], path === '' ? name : `${path}.${name}`))
}
