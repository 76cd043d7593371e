/** Compares an answer with the recorded one, and tells what 1.36 answers otherwise from what is wrong. */
import { asNow, bodyReasonOf, rowReasonOf } from './differences.js'
import { levelled, sameValue } from './go-values.js'
import type { Loose, Replayed } from './replay.js'

export interface Verdict extends Replayed {
  /** The rule changed after 1.26, so the recording does not give the expected response. */
  readonly unchecked?: true
  /** In what the answer is not the recorded one: 'status', 'reason', 'causes', 'message', 'body', 'columns'. Empty: it is the same. */
  readonly differs: readonly string[]
  /** Why, each a difference between 1.26 and 1.36. */
  readonly reasons: readonly string[]
  /** What is left that no reason explains; undefined when all is explained. */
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

export function judge(replayed: Replayed): Verdict {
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
  return { ...replayed, differs, ...(row.status >= 400 ? judgeError(replayed) : judgeObject(replayed, area)) }
}

function judgeError({ row, status, body }: Replayed): Pick<Verdict, 'reasons' | 'wrong'> {
  const { text, reasons: reworded } = asNow(row.response?.message ?? '')
  const reasons = [...reworded]
  const [theirs, ours] = [levelled(text), levelled(body?.message)]
  const values = theirs.values.map((value, i) => sameValue(value, ours.values[i] ?? ''))
  const sameValues = theirs.values.length === ours.values.length && values.every(Boolean)
  const toldOnce = causesOf(body) !== causesOf(row.response) && distinct(causesOf(body)) === distinct(causesOf(row.response))
  if (toldOnce) reasons.push('duplicate errors are reported once since 1.36')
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

function judgeObject({ row, status, body }: Replayed, area: string): Pick<Verdict, 'reasons' | 'wrong'> {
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

/** The first line of a message, without what each server has of its own: pointers, uids, revisions. */
const firstLine = (message: string | undefined): string | undefined =>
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
const columnsOf = (table: Loose): string =>
  JSON.stringify((table?.columnDefinitions ?? []).map(({ name, priority }: Loose) => [name, priority]))

/** An object without what the server chooses, its members by name. */
function plain(object: Loose, area: string): string | undefined {
  return JSON.stringify(object, (name, value) => {
    // Managers are in the order of their times.
    if (name === 'managedFields' && area === 'apply') return [...value].sort((a, b) => (a.manager < b.manager ? -1 : 1))
    if (volatile.has(name) || name === 'managedFields') return undefined
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
  })
}

interface Difference {
  readonly path: string
  /** `path: theirs → ours`. */
  readonly text: string
}

function tableDifferences(theirs: Loose, ours: Loose): Difference[] {
  const text = `columns: ${columnsOf(theirs)} → ${columnsOf(ours)}`
  return columnsOf(theirs) === columnsOf(ours) ? [] : [{ path: 'columns', text }]
}

/** Where two JSON values differ. */
function differences(theirs: unknown, ours: unknown, path = ''): Difference[] {
  if (JSON.stringify(theirs) === JSON.stringify(ours)) return []
  const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null
  if (!isObject(theirs) || !isObject(ours)) return [{ path, text: `${path}: ${JSON.stringify(theirs)} → ${JSON.stringify(ours)}` }]
  const names = [...new Set([...Object.keys(theirs), ...Object.keys(ours)])]
  return names.flatMap((name) => differences(theirs[name], ours[name], path === '' ? name : `${path}.${name}`))
}
