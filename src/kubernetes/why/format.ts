/** Formats an Explanation as text. */

import { refuseUnknownOptions } from '../../base/unknown-option.js'
import type { Blocker, CauseStep, Explanation, FieldChange, ObjectName } from './explanation.js'

/** One line of an explanation. A line without `who` is a remark, such as where the chain is cut. */
export interface ExplanationLine {
  readonly who: string
  readonly what: string
  readonly step?: CauseStep
}

/** A longer chain is shown as its first and last steps. */
const shown = { first: 4, last: 12 }
const changesShown = 3
const skippedShown = 3
/** These change with nearly every write, so they are listed only if nothing else changed. */
const routine = /(Time|Times|[gG]eneration|\.message|\.reason)$|^metadata\.annotations/

/** Formats the result of why() as text. `all` shows every step of a long chain. */
export function formatExplanation(explanation: Explanation, options: { readonly all?: boolean } = {}): string {
  refuseUnknownOptions('formatExplanation()', options, ['all'])
  const lines = explanationLines(explanation, options)
  const width = Math.max(0, ...lines.map(({ who }) => who.length))
  const chain = lines.map(({ who, what }) => (who ? `${who.padEnd(width)}  ${what}` : `(${what})`))
  const waits = blockerLines(explanation).map(({ depth, text }) => `${'  '.repeat(depth)}${text}`)
  return [...chain, ...(waits.length > 0 ? ['', ...waits] : [])].join('\n')
}

/** Unless they are stuck, these describe a risk and not a wait. */
const noteReasons = [
  'Skewed',
  'ReplicasApplied',
  'NoDisruptionsAllowed',
  'BudgetOverlap',
  'UndeclaredPort',
  'Isolated',
  'Restarted',
  'ScalingLimited',
  'Warning',
  'OtherCondition',
]
/** These are notes whatever is listed below them. */
const remarkReasons = ['Unattended', 'NodesExcluded']

export const isNote = ({
  reason,
  note,
  blockers = [],
}: Pick<Blocker, 'reason' | 'note'> & { readonly blockers?: readonly unknown[] }): boolean =>
  note === true || remarkReasons.includes(reason) || (noteReasons.includes(reason) && blockers.length === 0)

export interface BlockerLine {
  readonly depth: number
  readonly text: string
}

/** A heading, and below each blocker what it waits for. If the object waits for nothing, what was checked. */
export function blockerLines({ object, blockers = [], stuck, checked = [], notChecked = [] }: Explanation): BlockerLine[] {
  const heading = { depth: 0, text: stuck ? 'Stuck:' : blockers.every(isNote) ? 'Note:' : 'Waiting:' }
  const nothing = checked.length > 0 ? [{ depth: 0, text: printable(`No problem was found. Checked: ${checked.join('; ')}`) }] : []
  // Under "Stuck", a guess would read as a cause.
  const guesses = stuck ? blockers.filter((one) => one.note && !one.stuck) : []
  const section = (title: BlockerLine, listed: readonly Blocker[]): BlockerLine[] =>
    listed.length > 0 ? [title, ...blockerTree(listed, object.namespace)] : []
  const others = blockers.filter((one) => !guesses.includes(one))
  const lines = blockers.length > 0 ? [...section(heading, others), ...section({ depth: 0, text: 'Note:' }, guesses)] : nothing
  const skipped = `${notChecked.slice(0, skippedShown).join('; ')}${notChecked.length > skippedShown ? '; and more' : ''}`
  return skipped ? [...lines, { depth: 0, text: printable(`(not everything was checked: ${skipped})`) }] : lines
}

/** Objects in the namespace `home` are named without it. Of pods that wait for the same, only the first is described. */
export function blockerTree(blockers: readonly Blocker[], home: string, depth = 1): BlockerLine[] {
  return alike(blockers).flatMap(([first, ...others]) => {
    if (!first) return []
    const { object, reason, message, by, blockers: next, more } = first
    const namespace = object.namespace && object.namespace !== home ? `${object.namespace}/` : ''
    const writer = by ? ` [${reason === 'NotFound' ? 'deleted' : 'set'} by ${writerOf(by)}]` : ''
    const same = others.length > 0 ? ` (the same for Pod ${others.map((one) => one.object.name).join(', ')})` : ''
    const text = printable(`${object.kind} ${namespace}${object.name} ${message.trim().replace(/\s+/g, ' ')}${writer}${same}`)
    return [{ depth, text }, ...blockerTree(next, home, depth + 1), ...(more ? [{ depth: depth + 1, text: `(${more} more)` }] : [])]
  })
}

interface Tree extends Pick<Blocker, 'object' | 'reason' | 'message'> {
  readonly stuck?: boolean
  readonly blockers?: readonly Tree[]
}

/**
 * Groups the pods whose blockers differ only in the pod's name and address. Any other blocker is a group of its own, unless it is repeated.
 */
export function alike<T extends Tree>(blockers: readonly T[]): T[][] {
  const shapeOf = ({ object, reason, message, stuck = false, blockers: next = [] }: Tree, pod: string | undefined): unknown[] => [
    [object.kind, object.namespace, object.kind === 'Pod' && object.name === pod ? '' : object.name],
    [reason, stuck, pod ? message.replaceAll(`Pod ${pod}`, 'Pod').replace(/\b\d+(\.\d+){3}\b/g, '') : message],
    next.map((one) => shapeOf(one, pod)),
  ]
  const groups = new Map<string, T[]>()
  for (const one of blockers) {
    const key = JSON.stringify(shapeOf(one, one.object.kind === 'Pod' ? one.object.name : undefined))
    const group = groups.get(key) ?? []
    if (!group.some(({ object }) => object.name === one.object.name)) group.push(one)
    groups.set(key, group)
  }
  return [...groups.values()]
}

export function explanationLines({ steps, cut, field }: Explanation, { all = false }: { readonly all?: boolean } = {}): ExplanationLine[] {
  const omitted = all ? 0 : steps.length - shown.first - shown.last
  const lines: ExplanationLine[] = cut ? [{ who: '', what: `the chain is cut: ${cut.message}` }] : []
  for (const [i, step] of steps.entries()) {
    const isFolded = omitted > 1 && i >= shown.first && i < shown.first + omitted
    if (isFolded && i === shown.first) lines.push({ who: '', what: `${omitted} more steps` })
    if (isFolded) continue
    if (step.afterRestart)
      lines.push({
        who: '',
        what: `${step.actor} had restarted and found its work in a list: what happened while it was down is not in this chain`,
      })
    const previous = lines.at(-1)?.step
    const what = describe(step, previous && isSame(previous.object, step.object), i === steps.length - 1 ? field : undefined)
    lines.push({ who: writerOf(step), what, step })
  }
  return lines.map((line) => ({ ...line, who: printable(line.who), what: printable(line.what) }))
}

function describe(step: CauseStep, isRepeated: boolean | undefined, field: string | undefined): string {
  const { verb, object, changes, reason } = step
  const name = isRepeated ? 'it' : `${object.kind} ${object.name}`
  const node = verb === 'bound' ? changes.find(({ path }) => path === 'spec.nodeName')?.value : undefined
  const details = [verb === 'updated' || verb === 'patched' ? listChanges(step, field) : '', reason].filter(Boolean).join('; ')
  const remarks = remarksOn(step).join(', ')
  return `${verb} ${name}${node ? ` to ${node}` : ''}${details ? `: ${details}` : ''}${remarks ? ` [${remarks}]` : ''}`
}

function remarksOn({ link, trigger, object }: CauseStep): string[] {
  if (link === 'inferred') return ['inferred']
  if (trigger?.type === 'timer' || trigger?.type === 'retry') return [trigger.type]
  const source = link === 'later' ? trigger?.source : undefined
  return source && !isSame(source, object) ? [`after ${source.kind} ${source.name} was ${source.change}`] : []
}

/** Lists the field in question first, and then the changes that have a value. */
function listChanges({ changes, moreChanges }: CauseStep, field: string | undefined): string {
  const rank = ({ path, value }: FieldChange): number =>
    field && path.startsWith(field) ? 0 : routine.test(path) ? 4 : path.includes('[Ready]') ? 1 : value === undefined ? 3 : 2
  const notable = changes.filter((change) => rank(change) < 4)
  const listed = [...(notable.length > 0 ? notable : changes)].sort((a, b) => rank(a) - rank(b)).slice(0, changesShown)
  const text = listed.map(({ path, value, removed }) => (removed ? `${path} removed` : value === undefined ? path : `${path}=${value}`))
  return `${text.join(', ')}${moreChanges || notable.length > changesShown ? ' and more' : ''}`
}

const writerOf = ({ actor, user, outside }: Pick<CauseStep, 'actor' | 'user' | 'outside'>): string =>
  outside ? `${actor} (${user})` : actor
const isSame = (a: ObjectName, b: ObjectName): boolean => a.kind === b.kind && a.namespace === b.namespace && a.name === b.name

/** Names, keys and user agents come from clients, and must not control the terminal or fake a line. */
export const printable = (text: string): string => text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, '\ufffd')
