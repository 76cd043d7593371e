/** Describes how two servers' outcomes of one step differ, in a few short lines. */
import { differences } from '../../kubernetes/apiserver/golden/judge.js'
import type { Loose } from '../../kubernetes/apiserver/golden/replay.js'
import type { Outcome } from './subject.js'

export const abbreviated = (text: string): string => text.replace(/x{40,}/g, ({ length }) => `x{${length}}`)

/** Prints two texts from shortly before their first difference. */
function textDifference(what: string, ...texts: (string | undefined)[]): string[] {
  const [theirs, ours] = texts.map((text = '') => abbreviated(text).replaceAll('\n', '\\n'))
  if (theirs === ours) return []
  let at = 0
  while (theirs[at] === ours[at]) at++
  const excerpt = (text: string): string => `${at > 80 ? '…' : ''}${text.slice(Math.max(0, at - 80), at + 240)}`
  return [`${what}: ${excerpt(theirs)}`, `${'→'.padStart(what.length + 1)} ${excerpt(ours)}`]
}

/** Keys managedFields by manager, so that one missing entry is one difference. */
function byManager(object: Loose): Loose {
  const entries = object?.metadata?.managedFields?.map((one) => [
    [one.manager, one.operation, one.apiVersion, one.subresource].join(':'),
    one,
  ])
  if (!entries) return object
  // A controller inside the server may write in the same second as the step or in the next, so its place in the order varies.
  const names = entries.map(([name]) => name).filter((name) => !/^(kube-apiserver|api-priority-and-fairness)/.test(name))
  const managedFields = { ...Object.fromEntries(entries), order: names.join(' ') }
  return { ...object, metadata: { ...object.metadata, managedFields } }
}

const objectDifferences = (what: string, theirs: Loose, ours: Loose): string[] =>
  differences(byManager(theirs), byManager(ours), what).map(({ text }) => abbreviated(text))

const summaryOf = ({ status, body }: Outcome): string => `${status} ${status < 400 ? '' : body.message}`
const wordsOf = (text: string): string => String(text.split(/[\s,[\]]+/).sort())

/** Go iterates over maps in random order. The order of errors does not count if upstream itself varies it when asked `again`. */
async function isRandomOrder(theirs: string, ours: string, again: () => Promise<Outcome>): Promise<boolean> {
  if (theirs === ours || wordsOf(theirs) !== wordsOf(ours)) return false
  for (let i = 0; i < 100; i++) if (summaryOf(await again()) !== theirs) return true
  return false
}

export async function outcomeDifferences(theirs: Outcome, ours: Outcome, again: () => Promise<Outcome>): Promise<string[]> {
  const summaries = [summaryOf(theirs), summaryOf(ours)] as const
  const byImportance = [
    (await isRandomOrder(...summaries, again)) ? [] : textDifference('response', ...summaries),
    [...objectDifferences('wrote', theirs.wrote, ours.wrote), ...objectDifferences('stored', theirs.stored, ours.stored)],
    theirs.status < 400 ? objectDifferences('returned', theirs.body, ours.body) : [],
    textDifference('warnings', theirs.warnings, ours.warnings),
  ]
  return byImportance.find((lines) => lines.length > 0)?.slice(0, 5) ?? []
}
