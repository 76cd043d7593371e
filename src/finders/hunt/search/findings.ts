/** Groups the failures of points into one finding for each cause, and decides which findings fail the hunt. */
import { isAtLeast, worstOf } from '../harm.js'
import { formerOf, keyOf, rootsOf, type Symptom } from '../symptoms.js'
import { type AcceptedFinding, type Evidence, type Finding, type Harm, harms, type Point } from '../types.js'
import { classOfId, findingId, keysWithoutPlace, releasedId } from './finding-id.js'
import { type AnyPlan, isExplorePlan, titleOf } from './plans.js'

export interface FindingRules {
  readonly accepted: readonly AcceptedFinding[]
  readonly failOn: Harm
  /** Whether the symptom's field varies at any stage, in which case 0.2.0 did not see it. */
  varies(symptom: Symptom): boolean
}

/** What one point showed. */
interface Sighting {
  readonly id: string
  /** Its id, and the ids that earlier releases gave it. */
  readonly ids: Set<string>
  harm: Harm
  /** The keys of its root symptoms. Empty if it cannot be compared with others by them. */
  readonly roots: readonly string[]
  /** Those, and the keys of the replaced objects that its id leaves out. */
  readonly damage: readonly string[]
  /** See placeOf(). */
  readonly places: Set<string>
}

interface Entry extends Sighting {
  finding: Finding
  readonly partIds: Set<string>
  /** The id that this release gives it. Undefined if it is from a resumed result that did not record one beside `id`. */
  readonly currentId: string | undefined
  /** It is from a resumed result, and `ids` has the id that this release gives it. */
  readonly isSavedWithOwnId?: boolean
}

/** These classes of fault show the same bugs. A finding has the id of the first one that showed it. */
const families = [['interrupted', 'conflict', 'cache'], ['missed-event']]

/** The change that the operator was working on. Under a stale view, that is the last change that it was shown. */
function placeOf(point: Point): string {
  if (point.fault === 'stale-view') return `stale ${point.view === 'before' ? point.change - 1 : point.change}`
  return String(('through' in point && point.through) || point.change)
}

/** A fault later in a pass leaves a part of the damage that one at its start does. */
function isPartOf(part: Sighting, whole: Sighting): boolean {
  const family = families.find((names) => [part, whole].every(({ id }) => names.includes(classOfId(id) ?? '')))
  if (!family || part.roots.length === 0 || !part.roots.every((key) => whole.damage.includes(key))) return false
  if (!isAtLeast(whole.harm, part.harm)) return false
  const isAtSamePlace = [...part.places].some((place) => whole.places.has(place))
  const isLess = whole.roots.some((key) => !part.roots.includes(key))
  // A cache has bugs of its own, so it joins another class only with the same symptoms at the same place.
  const isMixed = [part, whole].filter(({ id }) => classOfId(id) === 'cache').length === 1
  if (isMixed && (isLess || !isAtSamePlace)) return false
  if (isLess) return isAtSamePlace
  return family.indexOf(classOfId(whole.id) ?? '') < family.indexOf(classOfId(part.id) ?? '')
}

export const failsHunt = ({ accepted, isBelowThreshold }: Partial<Finding>): boolean => !accepted && !isBelowThreshold

export class Findings {
  readonly #rules: FindingRules
  #entries: Entry[]

  /** `isSavedWithOwnId` is false for a result of 0.4.0 or earlier, whose findings may have only older ids. */
  constructor(earlier: readonly Finding[], rules: FindingRules, isSavedWithOwnId = false) {
    this.#rules = rules
    // Only this hunt's options decide what fails it.
    this.#entries = earlier.map(({ accepted: _, isBelowThreshold: __, aliases = [], partIds, currentId, ...finding }) => {
      const { harm } = finding
      const id = currentId ?? finding.id
      const ids = new Set([id, finding.id, ...aliases])
      return { id, currentId, ids, harm, roots: [], damage: [], places: new Set(), partIds: new Set(partIds), finding, isSavedWithOwnId }
    })
  }

  /** The worst first. */
  list(): Finding[] {
    return this.#entries.map((entry) => {
      const { id, reason } = this.#acceptanceOf(entry) ?? { id: entry.id }
      const aliases = [...entry.ids].filter((one) => one !== id)
      return {
        ...entry.finding,
        id,
        ...(entry.currentId && entry.currentId !== id && { currentId: entry.currentId }),
        ...(reason && { accepted: reason }),
        ...(!isAtLeast(entry.harm, this.#rules.failOn) && { isBelowThreshold: true }),
        ...(aliases.length > 0 && { aliases }),
        ...(entry.partIds.size > 0 && { partIds: [...entry.partIds].sort() }),
      }
    })
  }

  /** From 1, in list(). */
  numberOf(id: string): number {
    const own = this.#entries.findIndex((entry) => entry.id === id)
    return 1 + (own >= 0 ? own : this.#entries.findIndex(({ partIds }) => partIds.has(id)))
  }

  /** Whether a finding covers these symptoms. Worse harm from the same cause has to be confirmed. */
  has(plan: AnyPlan, symptoms: readonly Symptom[]): boolean {
    const seen = this.#sightingOf(plan, symptoms)
    const entry = this.#sameAs(seen) ?? this.#wholeOf(seen)
    return entry !== undefined && isAtLeast(entry.harm, seen.harm)
  }

  /** Whether a finding with these symptoms would let the hunt pass. */
  tolerates(plan: AnyPlan, symptoms: readonly Symptom[]): boolean {
    const seen = this.#sightingOf(plan, symptoms)
    return this.#acceptanceOf(seen) !== undefined || !isAtLeast(seen.harm, this.#rules.failOn)
  }

  /** `evidence` is needed unless has() is true. Returns the id for numberOf(). */
  add(plan: AnyPlan, symptoms: readonly Symptom[], evidence: Evidence | undefined): string {
    const seen = this.#sightingOf(plan, symptoms)
    const same = this.#sameAs(seen)
    const { fault, description } = titleOf(plan)
    const finding = evidence && {
      id: seen.id,
      fault,
      description,
      harm: seen.harm,
      ...evidence,
      symptoms: [...new Set(symptoms.map(keyOf))],
      plan,
    }
    if (same) {
      for (const id of seen.ids) same.ids.add(id)
      for (const place of seen.places) same.places.add(place)
      if (finding && !isAtLeast(same.harm, seen.harm)) Object.assign(same, { finding, harm: seen.harm })
    } else if (finding) this.#entries.push({ ...seen, currentId: seen.id, finding, partIds: new Set() })
    else this.#wholeOf(seen)?.partIds.add(seen.id)
    this.#regroup()
    return (same ?? seen).id
  }

  /** Replaces the plan and evidence of the finding at this index. */
  update(index: number, shrunk: Partial<Finding>): void {
    const entry = this.#entries[index]
    if (entry) entry.finding = { ...entry.finding, ...shrunk }
  }

  #regroup(): void {
    for (const part of this.#entries) {
      const whole = this.#wholeOf(part)
      if (!whole) continue
      for (const id of [part.id, ...part.partIds]) whole.partIds.add(id)
      this.#entries = this.#entries.filter((entry) => entry !== part)
    }
    this.#entries.sort((a, b) => harms.indexOf(a.harm) - harms.indexOf(b.harm))
  }

  #sameAs(seen: Sighting): Entry | undefined {
    const sharesId = ({ ids, isSavedWithOwnId }: Entry): boolean =>
      (isSavedWithOwnId ? [seen.id] : [...seen.ids]).some((one) => ids.has(one))
    return this.#entries.find((entry) => entry.id === seen.id || (entry.roots.length === 0 && sharesId(entry)))
  }

  /** An accepted part stays a finding of its own, so that its entry counts as found. */
  #wholeOf(part: Sighting): Entry | undefined {
    if (this.#acceptanceOf(part)) return undefined
    return this.#entries.find((entry) => isPartOf(part, entry) || (entry.partIds.has(part.id) && isAtLeast(entry.harm, part.harm)))
  }

  /** An id of an earlier release can stand for several of today's findings. It then accepts none of them. */
  #acceptanceOf({ id: own, ids }: Sighting): (Partial<AcceptedFinding> & { readonly id: string }) | undefined {
    const isOnlyHolder = (id: string): boolean => ids.has(id) && this.#entries.every((entry) => entry.id === own || !entry.ids.has(id))
    return this.#rules.accepted.find(({ id }) => id === own || isOnlyHolder(id))
  }

  #sightingOf(plan: AnyPlan, symptoms: readonly Symptom[]): Sighting {
    const id = findingId(plan, symptoms)
    const roots = rootsOf(symptoms)
    const former = formerOf(symptoms)
    const steady = former.filter((one) => !this.#rules.varies(one))
    const aliases = former.length > 0 ? [findingId(plan, former), releasedId(plan, former)] : []
    const point = 'point' in plan && !isExplorePlan(plan) ? plan.point : undefined
    return {
      id,
      ids: new Set([id, ...aliases, ...(steady.length > 0 ? [releasedId(plan, steady)] : [])]),
      harm: worstOf(symptoms),
      roots: roots.some(({ subject }) => subject) ? keysWithoutPlace(roots) : [],
      damage: keysWithoutPlace([...roots, ...symptoms.filter(({ type }) => type === 'recreated')]),
      places: new Set(point && [placeOf(point)]),
    }
  }
}
