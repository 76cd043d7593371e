/** Selects the points of --explore. */

import { canonicalJson } from '../../api/meta/equality.js'
import { CodedError } from '../../base/errors.js'
import { matchesGlob } from '../../base/glob.js'
import type { Settings } from '../options.js'
import { type Change, changesOf, fieldsMax, fieldsOf } from './changes.js'
import { basicContext } from './contexts.js'
import { describeEdit, dotted, edited } from './edits.js'
import { ancestorsOf, type Field } from './field.js'
import type { ExplorePoint } from './point.js'
import type { Subject } from './subject.js'

export interface ExplorePlans {
  readonly plans: { description: string; point: ExplorePoint }[]
  readonly notes: string[]
}

const pointsMax = 200
const dryRunsMax = 2_000
const isUnder = (field: Field, glob: string): boolean => [field, ...ancestorsOf(field)].some(({ path }) => matchesGlob(glob, dotted(path)))

/** `--ignore Widget:spec.note` declares that the field is not to be tested. */
export function isIgnored({ object }: Subject, field: Field, ignore: readonly string[]): boolean {
  return ignore
    .map((rule) => rule.split(/:(.*)/))
    .some(([kind = '', glob]) => glob && matchesGlob(kind, object.kind) && isUnder(field, glob))
}

export async function planPoints(
  subject: Subject,
  { fields: wanted = [], ignore }: Pick<Settings, 'fields' | 'ignore'>,
): Promise<ExplorePlans> {
  const all = fieldsOf(subject.root, ({ path }) => wanted.some((glob) => glob.startsWith(`${dotted(path)}.`)))
  const unmatched = wanted.find((glob) => !all.some((field) => isUnder(field, glob)))
  if (unmatched !== undefined)
    throw new CodedError(
      'InvalidOption',
      `Cannot explore "${unmatched}": neither the CRD of ${subject.object.kind} nor the sample has such a field`,
    )
  const fields = all.filter(
    (field) => (wanted.length === 0 || wanted.some((glob) => isUnder(field, glob))) && !isIgnored(subject, field, ignore),
  )
  const changes = changesOf(fields)
  const selector = new Selector(subject)
  const plans: ExplorePlans['plans'] = []
  const rejected: Change[] = []
  let considered = 0
  for (const change of changes) {
    if (plans.length === pointsMax || selector.dryRuns >= dryRunsMax) break
    considered++
    const point = await selector.pointOf(change)
    if (point === 'rejected' && change.type === 'usual') rejected.push(change)
    if (typeof point === 'object') plans.push({ description: describePoint(point), point })
  }
  const left = changes.slice(considered)
  const notes = [
    ...(left.length > 0
      ? [
          `Explored the first ${plans.length} changes. ${left.length} more were left out, most under ${largestSections(left)}. Select them with --field.`,
        ]
      : []),
    ...(all.length === fieldsMax ? [`Only the first ${fieldsMax} fields of the schema were read.`] : []),
    ...(rejected.length > 0
      ? [
          `The API server rejected every generated value of ${listed(rejected.map(({ field }) => dotted(field.path)))}. Set them in the sample.`,
        ]
      : []),
    ...(changes.length === 0
      ? [`Nothing to explore: ${subject.object.kind} has no fields in its schema or the sample that are not ignored.`]
      : []),
  ]
  return { plans, notes }
}

function describePoint(point: ExplorePoint): string {
  const given = (point.context ?? [])
    .filter(({ value }) => typeof value === 'boolean')
    .map(({ path, value }) => `${dotted(path)}: ${value}`)
  const text = `${describeEdit(point)}${given.length > 0 ? ` (with ${given.join(', ')})` : ''}${point.check === 'rollback' ? ', then roll back' : ''}`
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}`
}

const listed = (names: readonly string[]): string =>
  `${names.slice(0, 5).join(', ')}${names.length > 5 ? ` and ${names.length - 5} more` : ''}`

function largestSections(changes: readonly Change[]): string {
  const counts = new Map<string, number>()
  for (const section of changes.map(({ field }) => dotted(field.path.slice(0, 2)))) counts.set(section, (counts.get(section) ?? 0) + 1)
  return [...counts]
    .sort(([, a], [, b]) => b - a)
    .slice(0, 3)
    .map(([section, count]) => `${section} (${count})`)
    .join(', ')
}

/** Drops the changes that the API server rejects, that its defaults undo, or that an earlier point makes too. */
class Selector {
  readonly #subject: Subject
  readonly #admitted = new Map<string, string | undefined>()
  readonly #pairs = new Set<string>()

  constructor(subject: Subject) {
    this.#subject = subject
  }

  get dryRuns(): number {
    return this.#admitted.size
  }

  async pointOf({ field, type, values }: Change): Promise<ExplorePoint | 'rejected' | 'redundant'> {
    const { path } = field
    const needed = type === 'remove' ? [] : basicContext(field)
    // A rule can reject the context without the field, as in "tls.enabled needs tls.secretName".
    const isSeparate = (await this.#admit(needed)) !== undefined
    const context = isSeparate ? needed : needed.filter(({ value }) => typeof value !== 'boolean')
    const before = await this.#admit(context)
    if (before === undefined) return 'rejected'
    const valid: unknown[] = []
    let first: string | undefined
    let isRejected = true
    for (const value of values) {
      const after = await this.#admit([...context, { path, value }])
      isRejected &&= after === undefined
      if (after === undefined || after === before) continue
      first ??= after
      valid.push(value)
    }
    if (isRejected) return 'rejected'
    // Canonical JSON does not tell a missing object from an empty one, but an operator can.
    const pair = [before, first, type === 'section'].sort().join()
    if (first === undefined || this.#pairs.has(pair)) return 'redundant'
    this.#pairs.add(pair)
    const [value, ...otherValues] = valid
    return {
      fault: 'explore',
      check: type === 'bad' ? 'rollback' : 'change',
      path,
      ...(value !== undefined && { value }),
      ...(context.length > 0 && { context }),
      ...(type === 'usual' && isSeparate && { otherValues }),
    }
  }

  async #admit(edits: Parameters<typeof edited>[1]): Promise<string | undefined> {
    const key = JSON.stringify(edits)
    if (!this.#admitted.has(key)) {
      const stored = await this.#subject.admit(edited(this.#subject.object, edits))
      this.#admitted.set(key, stored && canonicalJson(stored))
    }
    return this.#admitted.get(key)
  }
}
