/** Selects the points of --explore. A point is one change to the sample that will be tested, such as "Set spec.replicas to 4". */

import { CodedError } from '../../../base/errors.js'
import { matchesGlob } from '../../../base/glob.js'
import { canonicalJson } from '../../../kubernetes/api/meta/equality.js'
import type { Settings } from '../options.js'
import { type Change, changesOf, fieldsMax, fieldsOf } from './changes.js'
import { basicContext } from './contexts.js'
import { describeEdit, dotted, type Edit, edited } from './edits.js'
import { ancestorsOf, type Field } from './field.js'
import type { ExplorePoint } from './point.js'
import type { Subject } from './subject.js'

export interface ExplorePlans {
  readonly plans: { description: string; point: ExplorePoint }[]
  readonly notes: string[]
}

const pointsMax = 200
const dryRunsMax = 2_000
/** Whether a glob such as `spec.tls` matches the field or one of its ancestors. */
const isUnder = (field: Field, glob: string): boolean => [field, ...ancestorsOf(field)].some(({ path }) => matchesGlob(glob, dotted(path)))

/** `--ignore Widget:spec.note` declares that the field is not to be tested. */
export function isIgnored({ object }: Subject, field: Field, ignore: readonly string[]): boolean {
  return ignore
    .map((rule) => rule.split(/:(.*)/))
    .some(([kind = '', glob]) => glob && matchesGlob(kind, object.kind) && isUnder(field, glob))
}

/** Returns the fields that --field selects and --ignore does not exclude. Throws 'InvalidOption' if a --field matches nothing. */
function selectFields(subject: Subject, wanted: readonly string[], ignore: readonly string[]): { fields: Field[]; isTruncated: boolean } {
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
  return { fields, isTruncated: all.length === fieldsMax }
}

/** Returns the points to test, the most promising first, with notes on what was left out. */
export async function planPoints(subject: Subject, settings: Pick<Settings, 'fields' | 'ignore'>): Promise<ExplorePlans> {
  const { fields, isTruncated } = selectFields(subject, settings.fields ?? [], settings.ignore)
  const changes = changesOf(fields)
  const selector = new Selector(subject)
  const plans: ExplorePlans['plans'] = []
  const rejected: string[] = []
  let considered = 0
  for (const change of changes) {
    if (plans.length === pointsMax || selector.dryRuns >= dryRunsMax) break
    considered++
    const point = await selector.pointOf(change)
    if (point === 'rejected' && change.type === 'usual') rejected.push(dotted(change.field.path))
    if (typeof point === 'object') plans.push({ description: describePoint(point), point })
  }

  const notes: string[] = []
  const left = changes.slice(considered)
  if (left.length > 0) {
    const omission = `${left.length} more were left out, most under ${largestSections(left)}`
    notes.push(`Explored the first ${plans.length} changes. ${omission}. Select them with --field.`)
  }
  if (isTruncated) notes.push(`Only the first ${fieldsMax} fields of the schema were read.`)
  if (rejected.length > 0) notes.push(`The API server rejected every generated value of ${listed(rejected)}. Set them in the sample.`)
  if (changes.length === 0)
    notes.push(`Nothing to explore: ${subject.object.kind} has no fields in its schema or the sample that are not ignored.`)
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

/** Names the three parts of the spec with the most changes, as in 'spec.backup (40), spec.tls (12), spec.logs (3)'. */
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
  /** The result of each dry run, by its edits. */
  readonly #admitted = new Map<string, string | undefined>()
  /** The two versions of the sample that each point so far switches between. */
  readonly #pairs = new Set<string>()

  constructor(subject: Subject) {
    this.#subject = subject
  }

  get dryRuns(): number {
    return this.#admitted.size
  }

  /** Turns a change into a point, or returns why it is dropped. */
  async pointOf(change: Change): Promise<ExplorePoint | 'rejected' | 'redundant'> {
    const {
      field: { path },
      type,
      values,
    } = change
    const { context, hasSwitchesOn } = await this.#contextOf(change)
    const before = await this.#admit(context)
    if (before === undefined) return 'rejected'

    const accepted: { value: unknown; stored: string }[] = []
    for (const value of values) {
      const stored = await this.#admit([...context, { path, value }])
      if (stored !== undefined) accepted.push({ value, stored })
    }
    if (accepted.length === 0) return 'rejected'
    // Defaulting can turn a value back into what the object already had.
    const effective = accepted.filter(({ stored }) => stored !== before)
    if (!effective[0]) return 'redundant'

    // A point tests both directions, so the pair is sorted. A new section is kept apart from the same value in an empty section: canonical
    // JSON treats a missing object like an empty one, but an operator may not.
    const pair = [before, effective[0].stored, type === 'section'].sort().join()
    if (this.#pairs.has(pair)) return 'redundant'
    this.#pairs.add(pair)

    const [value, ...otherValues] = effective.map((one) => one.value)
    // An edge value, or a field of a feature that is turned off, may rightly do nothing.
    const mustHaveEffect = type === 'usual' && hasSwitchesOn
    return {
      fault: 'explore',
      check: type === 'bad' ? 'rollback' : 'change',
      path,
      ...(value !== undefined && { value }),
      ...(context.length > 0 && { context }),
      ...(mustHaveEffect && { otherValues }),
    }
  }

  /**
   * Returns the edits that prepare the sample for a change: its missing parents, and the switches of its feature. The switches are left out
   * if they are invalid without the field, as under the rule "tls.enabled needs tls.secretName".
   */
  async #contextOf({ field, type }: Change): Promise<{ context: Edit[]; hasSwitchesOn: boolean }> {
    const needed = type === 'remove' ? [] : basicContext(field)
    const isValidAlone = (await this.#admit(needed)) !== undefined
    if (isValidAlone) return { context: needed, hasSwitchesOn: true }
    return { context: needed.filter(({ value }) => typeof value !== 'boolean'), hasSwitchesOn: false }
  }

  /** Creates the edited sample as a dry run. Returns the stored object as canonical JSON, or undefined if it is rejected. */
  async #admit(edits: readonly Edit[]): Promise<string | undefined> {
    const key = JSON.stringify(edits)
    if (!this.#admitted.has(key)) {
      const stored = await this.#subject.admit(edited(this.#subject.object, edits))
      this.#admitted.set(key, stored && canonicalJson(stored))
    }
    return this.#admitted.get(key)
  }
}
