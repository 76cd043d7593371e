/**
 * Prepares the resources in the output of the `check` command, so that the oracle (../oracle.ts) can compare them like Kubernetes objects.
 * Their ids differ from run to run, so resources are matched by similarity.
 *
 * Each resource of the runs without faults defines a slot, which has a stable name such as 'buckets#1'. To align a state is to assign each
 * of its resources to a slot, and to replace the resource's id everywhere with a placeholder that names the slot. A stage is the index of a
 * state within its run.
 */

import { grouped } from '../../../base/lists.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { checkId, isOfCheck, isOfResource, labelPaths, outsideKind } from '../check-output.js'
import { type FieldReader, orderKey } from '../fields.js'
import { type Features, pairUp } from '../pairing.js'
import type { State } from '../state.js'
import type { Difference } from '../types.js'
import type { Written } from '../workload-values.js'
import { createDescriber, recordsOf } from './features.js'
import { type Identity, idAt, identityOf, type Known, labelOf, textAt } from './identity.js'
import { keyPath, type Listing, ListingReader, type Resource } from './listing.js'
import { isNamedAsOrdered, orderFields, orderPathOf, reordering, type Sequence } from './order.js'
import { type Alias, anyId, hasPlaceholder, placeholderOf, placeholders, Renamer } from './renaming.js'

interface Slot {
  readonly name: string
  readonly list: string
  readonly parent: Slot | undefined
  readonly features: Features
  /** The resource that filled this slot in each run without faults, by the index of the run. */
  readonly versions: Map<number, Resource>
  identity?: Identity
}

/** The assignment of one state's resources to slots. `extra` has the resources that fit no slot. */
interface Placement {
  /** In the order of the output. */
  readonly filled: Map<Slot, Resource>
  readonly extra: { readonly resource: Resource; readonly parent: Slot | undefined }[]
}

export interface Aligned {
  readonly state: State
  /** The real ids of the state's resources. */
  readonly ids: readonly string[]
  /**
   * Converts the oracle's differences for `state` into the differences to report. It adds the extra resources, and replaces placeholders
   * with real ids.
   */
  explain(differences: readonly Difference[]): Difference[]
}

const checkOf = (state: State | undefined): KubeObject | undefined => state?.objects.findLast((one) => describeObject(one) === checkId)
const listName = (list: string): string => list || 'resource'
const subjectOf = ({ list }: { readonly list: string }): string => `${outsideKind} ${listName(list)}`
const fieldPrefix = 'output.'

export class OutsideResources {
  /** The runs without faults, aligned. */
  readonly runs: readonly (readonly State[])[]
  readonly #given: readonly (readonly State[])[]
  readonly #read: FieldReader
  readonly #reader: ListingReader
  /** By stage. */
  readonly #slots: Slot[][] = []
  readonly #ambiguousLists = new Set<string>()
  /** The placements of the first run without faults, by stage. */
  readonly #usualPlacements: readonly (Placement | undefined)[]
  #known: Known | undefined

  constructor(runs: readonly (readonly State[])[], read: FieldReader, written: () => readonly Written[]) {
    this.#given = runs
    this.#read = read
    const checks = runs.flat().flatMap((state) => checkOf(state) ?? [])
    this.#reader = new ListingReader(checks.map((check) => check['output']))
    const placements = runs.map((states, run) => states.map((state, stage) => this.#place(stage, state, run)))
    this.#usualPlacements = placements[0] ?? []
    if (checks.length > 0) this.#learnIdentities(written())
    this.runs = runs.map((states, run) =>
      states.map((state, stage) => {
        const [own, ...earlier] = (placements[run] ?? []).slice(0, stage + 1).reverse()
        // An object may keep the id of a deleted resource. A different placeholder in each run makes the oracle treat that field as
        // varying.
        const former = earlier.flatMap((one) => this.#aliases(one)).map((one) => ({ ...one, placeholder: placeholderOf(`former ${run}`) }))
        const current = this.#aliases(own)
        const aliases = [...current, ...former.filter(({ id }) => !current.some((one) => one.id === id))]
        return this.#aligned(
          state,
          own,
          new Renamer(aliases.map((one) => ({ ...one, isAmbiguous: one.isAmbiguous && current.includes(one) }))),
        )
      }),
    )
  }

  align(stage: number, state: State): Aligned {
    const placement = this.#place(stage, state)
    if (!placement) return { state, ids: [], explain: withoutOutside }
    const aliases = this.#aliases(placement)
    return {
      state: this.#aligned(state, placement, new Renamer(aliases)),
      ids: aliases.map(({ id }) => id),
      explain: (differences) => this.#explain(stage, state, placement, differences),
    }
  }

  #listingOf(check: KubeObject): Listing {
    const output = this.#isCompared(check, 'output') ? check['output'] : []
    return this.#reader.read(output, (path) => this.#isCompared(check, path))
  }

  #isCompared(check: KubeObject, path: string): boolean {
    return this.#read(check)?.isIgnored?.(path) === false
  }

  /**
   * Assigns a state's resources to slots. Returns undefined if the state has no output of the `check` command. `run` is given for a run
   * without faults, in which case a resource that fits no slot gets a new slot.
   */
  #place(stage: number, state: State, run?: number): Placement | undefined {
    const check = checkOf(state)
    if (!check) return undefined
    const { resources } = this.#listingOf(check)
    const describe = createDescriber(resources, state.objects)
    const slots = this.#slots[stage] ?? []
    this.#slots[stage] = slots
    const placement: Placement = { filled: new Map(), extra: [] }
    const fill = (all: readonly Resource[], parent: Slot | undefined): void => {
      for (const [list, some] of grouped(all, (one) => one.list)) {
        const own = slots.filter((slot) => slot.list === list && slot.parent === parent)
        const features = some.map(describe)
        const partners = pairUp(
          own.map((slot) => slot.features),
          features,
          (i, j) => mayFill(own[i] as Slot, some[j] as Resource),
        )
        for (const [j, resource] of some.entries()) {
          let slot = own[partners.indexOf(j)]
          if (!slot && run !== undefined) {
            const name = `${listName(list)}#${slots.filter((one) => one.list === list).length + 1}`
            slot = { name, list, parent, features: features[j] as Features, versions: new Map() }
            slots.push(slot)
          }
          if (!slot) placement.extra.push({ resource, parent })
          else {
            if (run !== undefined) slot.versions.set(run, resource)
            placement.filled.set(slot, resource)
            fill(resource.children, slot)
          }
        }
      }
    }
    fill(resources, undefined)
    return placement
  }

  /** Decides which fields hold each slot's id and name, and finds the lists whose ids are too short or too common to identify them. */
  #learnIdentities(written: readonly Written[]): void {
    const pathsIn = (values: readonly Written[]): ((text: string) => string[]) => {
      const byText = grouped(values, ({ text }) => text)
      return (text) => (byText.get(text) ?? []).map(({ path }) => path)
    }
    const atStart = new Set(this.#given[0]?.length === 1 ? [] : this.#given[0]?.[0]?.objects.map(describeObject))
    const names = new Set(written.filter(({ object, path }) => path === 'metadata.name' && !atStart.has(object)).map(({ text }) => text))
    const uids = new Set(this.#given.flat().flatMap(({ objects }) => objects.map(({ metadata }) => metadata.uid)))
    const known: Known = {
      writtenAt: pathsIn(written),
      recordedAt: pathsIn(this.#given.flat().flatMap(({ objects }) => recordsOf(objects))),
      isDerived: (text) => [...names].some((name) => `-${text.replace(/[_/.]/g, '-')}-`.includes(`-${name}-`)),
      isAssigned: (text) => [...uids].some((uid) => uid && text.includes(uid)),
    }
    this.#known = known
    const slots = this.#slots.flat()
    for (const slot of slots) slot.identity = identityOf([...slot.versions.values()], known)
    const ids = slots.flatMap(({ list, versions, identity }) =>
      [...versions.values()].map((one) => ({ list, id: idAt(one, identity?.idPath) })),
    )
    for (const [id, same] of grouped(ids, (one) => one.id))
      if (id && (/^\d{1,5}$/.test(id) || same.some(({ list }) => list !== same[0]?.list)))
        for (const { list } of same) this.#ambiguousLists.add(list)
  }

  #aliases(placement: Placement | undefined): Alias[] {
    return [...(placement?.filled ?? [])].flatMap(([{ name, list, identity }, resource]) => {
      const id = idAt(resource, identity?.idPath)
      return id ? [{ id, list, placeholder: placeholderOf(name), isAmbiguous: this.#ambiguousLists.has(list) }] : []
    })
  }

  /**
   * The lists whose order is compared. The service chooses the order of resources that have their own id or name, so those are left out,
   * unless the list's name implies an order.
   */
  #sequences(placement: Placement | undefined): Sequence[] {
    const filled = [...(placement?.filled ?? [])]
    const renamer = new Renamer(this.#aliases(placement))
    const isSetting = ([{ list, identity }, { fields, line }]: [Slot, Resource]): boolean =>
      !fields.has(keyPath) &&
      (isNamedAsOrdered(list) || !(identity?.idPath || (line === undefined ? identity?.namePath : this.#known?.isDerived(line))))
    const ofResources = [...grouped(filled.filter(isSetting), ([{ list, parent }]) => `${parent?.name} ${list}`).values()].map((all) => ({
      list: all[0]?.[0].list ?? '',
      owner: all[0]?.[0].parent?.name ?? '',
      items: all.map(([slot, resource]) => ({ key: slot.name, label: labelOf(resource, slot.identity) })),
    }))
    const ofValues = filled.flatMap(([slot, { fields }]) =>
      [...fields].flatMap(([path, values]): Sequence[] => {
        if (!Array.isArray(values)) return []
        const items = values.map((value) => ({ key: String(renamer.scalar(value, path)), label: String(value) }))
        const namesResources = items.some(({ key }) => hasPlaceholder(key) || this.#known?.isDerived(key))
        const list = slot.list ? `${slot.list}.${path}` : path
        return namesResources && !isNamedAsOrdered(list) ? [] : [{ list, owner: slot.name, items }]
      }),
    )
    return [...ofResources, ...ofValues].filter(({ items }) => items.length > 1)
  }

  /** Rewrites each difference in order so that it lists the items. Drops it if a missing or extra item is its only cause. */
  #withOrdersShown(stage: number, placement: Placement, differences: readonly Difference[]): Difference[] {
    return differences.flatMap((difference) => {
      if (difference.object !== checkId || difference.type !== 'changed') return [difference]
      const fields = difference.fields.flatMap((field) => {
        if (!field.path.endsWith(orderKey)) return [field]
        const at = (one: Placement | undefined): Sequence[] =>
          this.#sequences(one).filter(({ list }) => fieldPrefix + orderPathOf(list) === field.path)
        const change = reordering(at(this.#usualPlacements[stage]), at(placement))
        return change ? [{ path: field.path, ...change }] : []
      })
      return fields.length > 0 ? [{ ...difference, fields }] : []
    })
  }

  /** Returns the state with its ids replaced, and with the check's output split into a summary and one object for each filled slot. */
  #aligned(state: State, placement: Placement | undefined, renamer: Renamer): State {
    const check = checkOf(state)
    if (!check || !placement) return state
    const { count, output: _, ...head } = check
    const rest = [...this.#listingOf(check).rest].map(([path, value]) => [path, renamer.scalar(value, path)])
    const resources = [...placement.filled].map(([{ name, identity }, { fields }]): KubeObject => {
      const output = [...fields].map(([path, value]) => {
        if (path === identity?.idPath) return [path, placeholderOf(name)]
        if (!Array.isArray(value)) return [renamer.scalar(path, ''), renamer.scalar(value, path)]
        const items = value.map((item) => renamer.scalar(item, path))
        return [path, items.sort().join(', ')]
      })
      return { apiVersion: check.apiVersion, kind: outsideKind, metadata: { name }, output: Object.fromEntries(output) }
    })
    const output = Object.fromEntries([...rest, ...orderFields(this.#sequences(placement))])
    // The number of items is all that is left to compare if --ignore names the whole output.
    const summary = { ...head, ...(!this.#isCompared(check, 'output') && { count }), output }
    return { ...state, objects: [...state.objects.filter((one) => one !== check).map((one) => renamer.object(one)), summary, ...resources] }
  }

  #explain(stage: number, state: State, placement: Placement, differences: readonly Difference[]): Difference[] {
    const exit = differences.find(({ object }) => object === checkId)?.fields.find(({ path }) => path === 'exit')
    if (exit) {
      // A failed command prints an error message, not a list of resources.
      const output = { path: labelPaths.output, actual: JSON.stringify(checkOf(state)?.['output']) }
      return [...withoutOutside(differences), { object: checkId, type: 'changed', fields: [exit, output] }]
    }
    const slots = this.#slots[stage] ?? []
    const runs = this.#given.filter((states) => checkOf(states[stage])).length
    const isSteady = (list: string): boolean => slots.every((slot) => slot.list !== list || slot.versions.size === runs)
    const shown = (text: string, isActual: boolean): string =>
      text.replace(placeholders, (all, name) => {
        const slot = slots.find((one) => one.name === name)
        const resource = slot && placement.filled.get(slot)
        const id = idAt(resource, slot?.identity?.idPath)
        return id ?? (slot && !isActual ? `<id of the missing ${listName(slot.list)}>` : all)
      })
    const reported = this.#withOrdersShown(stage, placement, differences).flatMap((difference): Difference[] => {
      const fields = difference.fields.map(({ path, expected, actual }) => ({
        path,
        ...(expected && { expected: shown(expected, false) }),
        ...(actual && { actual: shown(actual, true) }),
      }))
      const slot = slots.find(({ name }) => difference.object === `${outsideKind} ${name}`)
      if (!slot) return [{ ...difference, fields }]
      // If the key of a list is missing, so are its items, and those are reported.
      const isOfEmptied = [...slot.versions.values()].some(({ heads }) => slots.some(({ list }) => list === heads))
      const isConsequence =
        difference.type === 'missing' && (isOfEmptied || (slot.parent !== undefined && !placement.filled.has(slot.parent)))
      return isConsequence ? [] : differenceOfSlot(slot, placement.filled.get(slot), { ...difference, fields })
    })
    // If a whole list is new, report its items instead of its key, because the items show better what is wrong.
    const hasItems = ({ heads }: Resource): boolean => placement.extra.some(({ resource }) => resource.list === heads)
    const extra = placement.extra.filter(({ resource }) => isSteady(resource.list) && !hasItems(resource))
    return [...extra.map(({ resource, parent }) => this.#extraDifference(resource, parent, placement)), ...reported]
  }

  #extraDifference(resource: Resource, parent: Slot | undefined, { filled }: Placement): Difference {
    const like = this.#slots.flat().find(({ list }) => list === resource.list)?.identity
    const original = [...filled].find(([slot]) => slot.list === resource.list && slot.parent === parent && isDuplicate(slot, resource))
    return {
      object: subjectOf(resource),
      type: 'extra',
      fields: [
        { path: labelPaths.resource, actual: JSON.stringify(labelOf(resource, like)) },
        ...(original ? [{ path: labelPaths.original, actual: JSON.stringify(labelOf(original[1], original[0].identity)) }] : []),
        ...[...(resource.line ? [] : resource.fields)].map(([path, value]) => ({ path, actual: JSON.stringify(value) })),
      ],
    }
  }
}

/**
 * Drops the differences that involve outside resources or their ids. They cannot be compared if the `check` command has failed or has not
 * run yet.
 */
function withoutOutside(differences: readonly Difference[]): Difference[] {
  return differences.flatMap((difference) => {
    if (isOfCheck(difference) || hasPlaceholder(difference.object)) return []
    if (difference.type !== 'changed') return [difference]
    const fields = difference.fields.filter(({ path, expected, actual }) => !hasPlaceholder(path) && !(hasPlaceholder(expected) && actual))
    return fields.length > 0 ? [{ ...difference, fields }] : []
  })
}

/** The fields that are the same in all runs without faults, apart from the id. */
function steadyFieldsOf({ versions, identity }: Slot): [string, string | undefined][] {
  const [first, ...others] = versions.values()
  return [...(first?.fields.keys() ?? [])]
    .filter((path) => path !== identity?.idPath && others.every((one) => textAt(one, path) === textAt(first, path)))
    .map((path) => [path, textAt(first, path)])
}

/** Whether the resource may be assigned to the slot. It may not if its name differs from the name of the slot's resource. */
function mayFill({ identity, versions }: Slot, resource: Resource): boolean {
  const name = textAt(resource, identity?.namePath)
  return name === undefined || name === textAt([...versions.values()][0], identity?.namePath)
}

/** Whether an extra resource looks like a second copy of the slot's resource. */
function isDuplicate(slot: Slot, resource: Resource): boolean {
  const { identity } = slot
  const [usual] = slot.versions.values()
  if (!resource.line && textAt(resource, identity?.namePath) !== undefined) return mayFill(slot, resource)
  // A duplicate often lacks the tags that its original got later. A field that holds the id cannot be equal.
  const id = idAt(usual, identity?.idPath)
  const shared = steadyFieldsOf(slot).filter(([path, text]) => resource.fields.has(path) && !(id && id.length > 2 && text?.includes(id)))
  return shared.length > 0 && shared.every(([path, text]) => textAt(resource, path) === text)
}

/** Rewrites a difference of a slot so that it names the real resource. Returns an empty list if no real difference remains. */
function differenceOfSlot(slot: Slot, resource: Resource | undefined, difference: Difference): Difference[] {
  const [usual] = slot.versions.values()
  if (!usual || !isOfResource(difference)) return [difference]
  const fields = difference.fields
    .map((field) => ({ ...field, path: field.path.replace(fieldPrefix, '') }))
    .filter(({ path }) => (resource ? true : path !== slot.identity?.idPath && !usual.line))
    // Drop a field whose real value is unchanged, and that differs only because it was taken for an id.
    .filter(({ path, expected, actual }) => ![expected, actual].includes(`"${anyId}"`) || textAt(resource, path) !== textAt(usual, path))
  if (resource && fields.length === 0) return []
  // For a missing resource, prefer its name. The id that it had in another run would mislead the reader.
  const label = resource
    ? labelOf(resource, slot.identity)
    : (textAt(usual, usual.line ? undefined : slot.identity?.namePath) ?? labelOf(usual, slot.identity))
  const name = { path: labelPaths.resource, [resource ? 'actual' : 'expected']: JSON.stringify(label) }
  return [{ object: subjectOf(slot), type: difference.type, fields: [name, ...fields] }]
}
