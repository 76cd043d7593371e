/** Learns from fault-free runs what the cluster should hold at each stage of the workload, and compares other runs with that. */

import type { Unstructured } from '../../cluster/threads/handle/kinds.js'
import { Hidden } from '../../faults/verdicts/hidden.js'
import { describeObject } from '../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { checkId, isOfCheck } from './check-output.js'
import { leftoversOf } from './detour.js'
import { excuseFor } from './exceptions.js'
import { type FieldReader, type Fields, orderKey } from './fields.js'
import { GeneratedValues, type Group, generatedUids, type IdentifiedUpdate } from './generated.js'
import { kindOf } from './harm.js'
import { isRetry, nameOf } from './lifetimes.js'
import { MaskEvidence } from './masks/evidence.js'
import { PartComparer, type Subject } from './masks/parts.js'
import { OutsideResources } from './outside/resources.js'
import { skippedActions } from './skipped-actions.js'
import type { State } from './state.js'
import type { Difference } from './types.js'
import { type Written, workloadValuesOf } from './workload-values.js'

export type { State }

const absent: Group = { count: 0, fields: new Map() }
const keysOf = (maps: readonly ReadonlyMap<string, unknown>[]): string[] => [...new Set(maps.flatMap((map) => [...map.keys()]))]
const withName = ({ kind, metadata }: KubeObject, name: string): string => describeObject({ kind, metadata: { ...metadata, name } })

/** Such a value can agree by chance at one stage, although it is random at all of them. */
const mayRace = (id: string, path: string): boolean => id.startsWith('Pod ') || path.startsWith('status.') || path.endsWith(orderKey)
const uidsOf = ({ objects, deleted, created = [] }: State): string[] =>
  [...objects, ...deleted, ...created.map(({ object }) => object)].flatMap(({ metadata }) => metadata.uid ?? [])
const deletions = ({ deleted }: State, id: string): number => deleted.filter((object) => describeObject(object) === id).length

export class Oracle {
  /** 'Kind namespace/name' or 'Kind namespace/name: path'. */
  readonly varying: Set<string>
  /** 'STAGE Kind namespace/name', where the runs had different numbers of objects. */
  readonly #varyingCounts = new Set<string>()
  /** For the varying values that are settings, the first stage at which they vary. They are still compared before it. */
  readonly #varyingFrom = new Map<string, number>()
  readonly #read: FieldReader
  readonly #runs: readonly (readonly State[])[]
  readonly #stableNames = new Set<string>()
  /** 'Kind namespace/*', where the runs used different names. */
  readonly #randomNames = new Set<string>()
  /** By stage, then by run. */
  readonly #samples: Map<string, Group>[][]
  readonly #generated: GeneratedValues
  /** These two are absent in a coarse oracle. */
  readonly #outside: OutsideResources | undefined
  readonly #evidence: MaskEvidence | undefined
  readonly #createFormer: () => Oracle
  #former: Oracle | undefined

  /**
   * Each run has one state per stage. `varying` is what is known to vary although these runs may agree on it. A coarse oracle compares as
   * earlier releases did: it masks all uids, times and counters, and the whole of a varying value, and takes the check's output as one object.
   */
  constructor(given: readonly (readonly State[])[], read: FieldReader, varying: Iterable<string> = [], { isCoarse = false } = {}) {
    const known = [...varying]
    this.varying = new Set(known)
    this.#read = read
    this.#createFormer = () => new Oracle(given, read, known, { isCoarse: true })
    let values: Written[] | undefined
    const written = (): Written[] => (values ??= workloadValuesOf(given))
    this.#outside = isCoarse ? undefined : new OutsideResources(given, read, written)
    this.#evidence = isCoarse ? undefined : new MaskEvidence(given, written)
    const runs = this.#outside?.runs ?? given
    this.#runs = runs
    const seen = runs.map((states) => new Map(states.flatMap(({ objects }) => objects.map((object) => [describeObject(object), object]))))
    for (const [id, object] of seen.flatMap((run) => [...run]))
      if (seen.every((run) => run.has(id)) || isOfCheck({ object: id })) this.#stableNames.add(id)
      else if (!object.metadata.generateName) this.#randomNames.add(withName(object, '*'))
    this.#samples = (runs[0] ?? []).map((_, stage) => runs.map((states) => this.#group(states[stage]?.objects ?? [])))
    for (const [stage, samples] of this.#samples.entries())
      for (const id of keysOf(samples))
        this.#learn(
          stage,
          id,
          samples.map((sample) => sample.get(id) ?? absent),
        )
    const uids = isCoarse ? [] : generatedUids(this.#samples, [...new Set(runs.flat().flatMap(uidsOf))])
    this.#generated = new GeneratedValues(
      new Set([...this.varying, ...uids]),
      this.#samples,
      runs.flatMap((states) => this.#updates(states.at(-1))),
    )
  }

  /** Whether the operator cannot reach its application even without faults. */
  get missesApplication(): boolean {
    return this.#runs.some((states) => states.some((state) => state.unanswered))
  }

  /** `counted` counts the differences that are excused, and the fields that are masked. */
  compare(stage: number, given: State, counted?: Hidden): Difference[] {
    const hidden = counted ?? new Hidden()
    const aligned = this.#outside?.align(stage, given)
    const state = aligned?.state ?? given
    const actual = this.#group(state.objects)
    if (counted) this.#countMasks(stage, state, actual, counted)
    const differences = [
      ...this.#compareGroups(stage, state, actual, hidden),
      ...this.#transients(stage, state, hidden),
      ...this.#generated.regenerated(this.#updates(state), assignedValues(state), aligned && [...aligned.ids, ...uidsOf(state)]),
      ...(state.updates ? this.#generated.inconsistent(stage, actual) : []),
    ]
    return aligned?.explain(differences) ?? differences
  }

  /** The differences as earlier releases saw them. Users have accepted findings under ids that depend on those. */
  formerDifferences(stage: number, state: State): Difference[] {
    this.#former ??= this.#createFormer()
    return this.#former.compare(stage, state)
  }

  skippedActions(stage: number, state: State, hidden: Hidden): Difference[] {
    return skippedActions(this.#runs, stage, state, hidden)
  }

  #countMasks(stage: number, state: State, actual: ReadonlyMap<string, Group>, hidden: Hidden): void {
    for (const [id, { fields: found }] of this.#evidence ? actual : []) {
      const samples = (this.#samples[stage] ?? []).flatMap((sample) => sample.get(id)?.fields ?? [])
      for (const [path, filter] of found.omitted ?? [])
        hidden.add(filter, `${path.startsWith('metadata.') ? '*' : kindOf(id)}: ${path.replace(/\.\d+(?=\.|$)/g, '.*')}`)
      for (const path of this.#parts({ id, stage, state, found, samples })?.maskedPaths() ?? [])
        hidden.add('generated-value', `${id}: ${path}`)
    }
  }

  #parts(subject: Subject): PartComparer | undefined {
    return this.#evidence && new PartComparer(this.#evidence, subject)
  }

  #transients(stage: number, { transient = [] }: State, hidden: Hidden): Difference[] {
    const references = this.#runs.map((states) => states[stage]?.created ?? [])
    const ids = transient
      .filter((one) => !hidden.hides('retried-creation', nameOf(one.object), isRetry(one, references)))
      .map(({ object }) => this.#identify(object, new Map()))
    return [...new Set(ids)].sort().map((object) => ({ object, type: 'transient', fields: [] }))
  }

  /** What each run had at this stage, without what only a state that `state` skipped leaves behind. */
  #expected(stage: number, state: State, hidden: Hidden): Map<string, Group>[] {
    return (this.#samples[stage] ?? []).map((sample, run) => {
      const reference = this.#runs[run]?.[stage] ?? state
      const leftovers = leftoversOf(reference, state)
      for (const claim of leftovers) if (claim.kind === 'PersistentVolumeClaim') hidden.add('retained-claim', nameOf(claim))
      return leftovers.length === 0 ? sample : this.#group(reference.objects.filter((object) => !leftovers.includes(object)))
    })
  }

  #updates(state: State | undefined): IdentifiedUpdate[] {
    return (state?.updates ?? []).flatMap(({ before, after }) => {
      const old = this.#read(before)
      const fields = this.#read(after)
      return old && fields ? [{ id: this.#identify(after, new Map()), before: old, after: fields }] : []
    })
  }

  #compareGroups(stage: number, state: State, actual: ReadonlyMap<string, Group>, hidden: Hidden): Difference[] {
    const samples = this.#expected(stage, state, hidden)
    const isCutOff = (id: string): boolean =>
      this.#runs.some((states) =>
        // Only jobs with a network of their own see lookups, so for an operator that logs nothing, the runs without faults decide.
        states.some((one) => one.connectionErrors?.length)
          ? state.unanswered?.cutOff.includes(id) && states.some((one) => one.unanswered?.cutOff.includes(id))
          : states[stage]?.unanswered?.cutOff.includes(id),
      )
    const isExcused = (id: string, field: Difference['fields'][number]): boolean => {
      const hasHad = (value: string): boolean => this.#samples.flat().some((sample) => sample.get(id)?.fields.get(field.path) === value)
      const filter = excuseFor({ ...field, ...state.detour, isCutOff: isCutOff(id), hasHad })
      if (filter) hidden.add(filter, `${id}: ${field.path}`)
      return filter !== undefined
    }
    // The check command has no result while the run is still waiting.
    return keysOf([...samples, actual])
      .filter((object) => actual.has(object) || object !== checkId)
      .sort()
      .flatMap((id): Difference[] => {
        const found = actual.get(id) ?? absent
        const expected = samples.map((sample) => sample.get(id) ?? absent)
        const alike = expected.filter(({ count }) => count === found.count)
        const isCountVarying = this.#varyingCounts.has(`${stage} ${id}`)
        if (alike.length === 0) return isCountVarying && found.count > 0 ? [] : [countDifference(id, expected[0] ?? absent, found)]
        const subject = { id, stage, state, found: found.fields, samples: alike.map(({ fields }) => fields) }
        const fields = isCountVarying ? [] : this.#changedFields(subject).filter((field) => !isExcused(id, field))
        const changed: Difference[] = fields.length > 0 ? [{ object: id, type: 'changed', fields }] : []
        const isRecreated = found.count > 0 && this.hasExtraDeletion(stage, state, id)
        // A new object can still differ in one run and have caught up in the next. Both must show the same symptom.
        return isRecreated ? [{ object: id, type: 'recreated', fields: [] }, ...changed] : changed
      })
  }

  /** Whether the object has been deleted more often than in any run without faults. */
  hasExtraDeletion(stage: number, state: State, id: string): boolean {
    const deleted = deletions(state, id)
    return deleted > 0 && this.#runs.every((states) => deletions(states[stage] ?? state, id) < deleted)
  }

  /** Whether the object has a condition twice without faults, or in only some of those runs. */
  hasConditionLog(id: string): boolean {
    const typesIn = ({ objects }: State): string[] | undefined => {
      const conditions = (objects.find((object) => describeObject(object) === id) as Unstructured | undefined)?.status?.conditions
      return Array.isArray(conditions) ? conditions.map((one) => String(one?.type)).sort() : undefined
    }
    return this.#samples.some((_, stage) => {
      const lists = this.#runs.map(({ [stage]: state }) => state && typesIn(state)).filter((types) => types !== undefined)
      return new Set(lists.map(String)).size > 1 || lists.some((types) => new Set(types).size < types.length)
    })
  }

  /** The values that hold a pod's or Service's address. New clusters can agree on those, but a second run on one of them does not. */
  copiedAddresses(): string[] {
    return (this.#runs[0] ?? []).flatMap((state, stage) => {
      const assigned = assignedValues(state)
      const hasAddress = (value: string): boolean => (value.match(/\d+(\.\d+){3}/g) ?? []).some((address) => assigned.has(`"${address}"`))
      return [...(this.#samples[stage]?.[0] ?? [])].flatMap(([id, { fields }]) =>
        [...fields].flatMap(([path, value]) => (hasAddress(`${path} ${value}`) ? `${id}: ${path}` : [])),
      )
    })
  }

  /** The kinds of the objects that changed during the workload, which are what the comparison is about. */
  kinds(): string[] {
    const [first, ...later] = this.#samples.map(([sample]) => sample ?? new Map<string, Group>())
    const changed = later.flatMap((sample) => [...sample].filter(([id, group]) => !isSameGroup(group, first?.get(id))))
    return [...new Set(changed.flatMap(([object]) => (isOfCheck({ object }) ? [] : object.replace(/ .*/, ''))))].sort()
  }

  #learn(stage: number, id: string, groups: readonly Group[]): void {
    if (new Set(groups.map(({ count }) => count)).size > 1) {
      this.#varyingCounts.add(`${stage} ${id}`)
      this.varying.add(id)
      return
    }
    const samples = groups.map(({ fields }) => fields)
    if (new Set(samples).size === 1) return
    for (const path of keysOf(samples)) {
      const values = samples.map((fields) => fields.get(path))
      // A key that only one run has is probably generated, so other runs will have new ones.
      if (values.filter(Boolean).length === 1) this.varying.add(`${id}: ${patternOf(path, samples)}`)
      if (new Set(values).size === 1 || this.varying.has(`${id}: ${path}`)) continue
      this.varying.add(`${id}: ${path}`)
      if (!mayRace(id, path)) this.#varyingFrom.set(`${id}: ${path}`, stage)
    }
  }

  /** A field whose value varies must still be present, and have the parts that do not vary. */
  #changedFields(subject: Subject): Difference['fields'] {
    const { id, stage, samples, found } = subject
    const varies = (key: string): boolean => this.varying.has(key) && stage >= (this.#varyingFrom.get(key) ?? 0)
    if (samples.includes(found)) return []
    const parts = this.#parts(subject)
    const keyed = parts?.generatedKeys()
    const changed = keysOf([...samples, found]).flatMap((path) => {
      const values = samples.map((fields) => fields.get(path))
      const actual = found.get(path)
      const expected = values.find(Boolean)
      if (keyed?.paths.has(path)) return []
      const isVarying = actual && varies(`${id}: ${expected ? path : patternOf(path, samples)}`)
      // If a racy field repeats a value across runs, it has a few alternatives, and their common parts mean nothing.
      const versions = new Set(values).size
      if (isVarying && versions > 1 && (versions === values.length || !mayRace(id, path))) return parts?.steadyParts(path) ?? []
      if (isVarying || values.includes(actual)) return []
      return [{ path, ...(expected ? { expected } : {}), ...(actual ? { actual } : {}) }]
    })
    return [...changed, ...(keyed?.fields ?? []), ...(parts?.maskedSettings() ?? [])]
  }

  #group(objects: readonly KubeObject[]): Map<string, Group> {
    const members = new Map<string, Fields[]>()
    const byUid = new Map(objects.map((object) => [object.metadata.uid, object]))
    for (const object of objects) {
      const fields = this.#read(object)
      if (!fields) continue
      const id = this.#identify(object, byUid)
      const hasRandomName = id.endsWith('*') && !object.metadata.generateName
      members.set(id, [...(members.get(id) ?? []), hasRandomName ? withLiteralName(fields, object) : fields])
    }
    return new Map([...members].map(([id, all]) => [id, { count: all.length, fields: merge(all) }]))
  }

  /** A generateName can itself contain a hash or a generated name, so it is not part of the identity. Pods go by their workload. */
  #identify(object: KubeObject, byUid: ReadonlyMap<string | undefined, KubeObject>): string {
    const id = describeObject(object)
    if (this.#stableNames.has(id)) return id
    const ownerOf = (one: KubeObject | undefined) => one?.metadata.ownerReferences?.map(({ uid }) => byUid.get(uid))[0]
    const owner = object.kind === 'Pod' && object.metadata.generateName ? ownerOf(object) : undefined
    const workload = owner?.kind === 'ReplicaSet' ? (ownerOf(owner) ?? owner) : owner
    if (workload && this.#stableNames.has(describeObject(workload))) return withName(object, `${workload.metadata.name}-*`)
    const anonymous = withName(object, '*')
    return object.metadata.generateName || this.#randomNames.has(anonymous) ? anonymous : id
  }
}

/** The names and addresses that Kubernetes has given to pods and Services, as JSON text. */
function assignedValues({ objects, deleted }: State): Set<string> {
  const values = ([...objects, ...deleted] as Unstructured[]).flatMap(({ kind, metadata, spec, status }) =>
    kind === 'Pod' ? [metadata.name, status?.podIP] : kind === 'Service' ? [spec?.clusterIP] : [],
  )
  return new Set(values.filter(Boolean).map((value) => JSON.stringify(value)))
}

function isSameGroup({ count, fields }: Group, other: Group = absent): boolean {
  return count === other.count && keysOf([fields, other.fields]).every((path) => fields.get(path) === other.fields.get(path))
}

/** Replaces the first key that not all runs have with `*`. */
function patternOf(path: string, samples: readonly Fields[]): string {
  const keys = path.split('.')
  const isShared = (prefix: string): boolean => samples.every((fields) => [...fields.keys()].some((one) => one.startsWith(prefix)))
  return keys
    .with(
      keys.findIndex((_, i) => !isShared(`${keys.slice(0, i + 1).join('.')}.`)),
      '*',
    )
    .join('.')
}

/** The part of a random name that does not vary is compared like that of a value. */
function withLiteralName(fields: Fields, { metadata }: KubeObject): Fields {
  const literals = new Map([...(fields.literals ?? []), ['metadata.name', JSON.stringify(metadata.name)]])
  return Object.assign(new Map(fields), fields, { literals })
}

function merge(all: readonly Fields[]): Fields {
  if (all.length === 1 && all[0]) return all[0]
  const literals = mergeValues(all.map((fields) => fields.literals ?? new Map()))
  return Object.assign(mergeValues(all), { literals, omitted: new Map(all.flatMap(({ omitted = [] }) => [...omitted])) })
}

function mergeValues(all: readonly ReadonlyMap<string, string>[]): Map<string, string> {
  return new Map(
    keysOf(all).map((path) => [
      path,
      `[${all
        .flatMap((fields) => fields.get(path) ?? [])
        .sort()
        .join(', ')}]`,
    ]),
  )
}

function countDifference(object: string, expected: Group, found: Group): Difference {
  if (found.count === 0)
    return { object, type: 'missing', fields: [...expected.fields].map(([path, value]) => ({ path, expected: value })) }
  if (expected.count === 0) return { object, type: 'extra', fields: [...found.fields].map(([path, actual]) => ({ path, actual })) }
  const fields = [{ path: 'number of objects', expected: String(expected.count), actual: String(found.count) }]
  return { object, type: found.count < expected.count ? 'missing' : 'extra', fields }
}
