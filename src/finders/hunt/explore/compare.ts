/**
 * The two comparisons of --explore:
 *
 * - effects(): did a change of the spec change anything else? If not, the operator ignores the field.
 * - traces(): does an updated resource end like one that was created with the same spec? A difference is a trace of its old spec, such as a
 * Service that remains after its feature was turned off.
 */

import type { Unstructured } from '../../../cluster/threads/handle/kinds.js'
import type { Hidden } from '../../../faults/verdicts/hidden.js'
import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { type FieldReader, orderKey } from '../fields.js'
import { Oracle, type State } from '../oracle.js'
import { keyOf, symptomsOf } from '../symptoms.js'
import type { Difference } from '../types.js'
import type { Edit } from './edits.js'
import { isRefusal } from './health.js'
import { showingSpecValues } from './spec-values.js'
import type { Snapshot } from './trial.js'

type FieldDifference = Difference['fields'][number]

const kindOf = ({ object }: Difference): string => object.slice(0, object.indexOf(' '))
const workloadKinds = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet', 'Job']
/** By kind, the fields that Kubernetes does not let an operator update, or only in some clusters. */
const immutable: Readonly<Record<string, RegExp>> = {
  PersistentVolumeClaim: /./,
  StatefulSet: /^spec\.(volumeClaimTemplates|podManagementPolicy|serviceName|selector)/,
  Deployment: /^spec\.selector/,
  DaemonSet: /^spec\.selector/,
  Job: /^spec\.(template|selector)/,
  Service: /^spec\.(clusterIP|ipFamilies|healthCheckNodePort)/,
}
const isLabelOrAnnotation = (path: string): boolean => /(^|\.)metadata\.(annotations|labels)\./.test(path)
const isTime = ({ expected, actual }: FieldDifference): boolean => (expected ?? actual) === '"<time>"'

/** Filters the changed fields of each object, and drops a changed object that has none left. */
function withFields(differences: readonly Difference[], keep: (field: FieldDifference, of: Difference) => boolean): Difference[] {
  return differences
    .map((one) => (one.type === 'changed' ? { ...one, fields: one.fields.filter((field) => keep(field, one)) } : one))
    .filter(({ type, fields }) => type !== 'changed' || fields.length > 0)
}

export class Comparer {
  readonly #read: FieldReader
  readonly #subject: Unstructured
  readonly #baselines: readonly Snapshot[]
  readonly #varying: ReadonlySet<string>
  readonly #randomlyNamedKinds: ReadonlySet<string>

  /** `baselines` are from separate runs with the same spec. */
  constructor(read: FieldReader, subject: Unstructured, baselines: readonly Snapshot[]) {
    this.#read = read
    this.#subject = subject
    this.#baselines = baselines
    const names = baselines.map(({ objects }) => new Set(objects.map(describeObject)))
    const random = baselines
      .flatMap(({ objects }) => objects)
      .filter((one) => !one.metadata.generateName && !names.every((run) => run.has(describeObject(one))))
    this.#randomlyNamedKinds = new Set(random.map(({ kind }) => kind))
    this.#varying = this.#oracle(baselines, []).varying
  }

  /**
   * Returns what an edit has changed, apart from the spec itself and copies or hashes of it. If all snapshots are from the same run, random
   * values are compared too.
   */
  effects(before: readonly Snapshot[], after: Snapshot, edit: Edit, isSameRun = false): Difference[] {
    const differences = withFields(
      this.#differences(before.map(withoutManagedPods), withoutManagedPods(after), isSameRun ? [] : this.#varying),
      (field, of) => isEffect(field, kindOf(of), this.#isOwn(of), edit),
    )
    const sizes = new Set(before.map(secretSizes))
    const isResized = sizes.size === 1 && !sizes.has(secretSizes(after))
    return isResized ? [...differences, { object: 'Secret *', type: 'changed', fields: [{ path: 'data' }] }] : differences
  }

  /** Returns the counters and markers that any change moves, as 'OBJECT: path'. They still differ after a change has been undone. */
  records(before: Snapshot, undone: Snapshot): Set<string> {
    const isRecord = ({ path }: FieldDifference): boolean => path.startsWith('status.') || isLabelOrAnnotation(path)
    return new Set(symptomsOf(withFields(this.#differences([before], undone, []), isRecord)).map(keyOf))
  }

  /** How `reached` differs from a creation with the same spec. `origin` is a creation with the spec that it had before. */
  traces(created: readonly Snapshot[], reached: Snapshot, origin: Snapshot | undefined, hidden: Hidden): Difference[] {
    const bySpec = new Set(
      (origin ? this.#differencesInParts(created, origin) : []).flatMap(({ object, fields }) =>
        fields.map(({ path }) => `${object}: ${path}`),
      ),
    )
    // A pass that cannot reach the application may end before it writes the status.
    const stale = [...created, reached].flatMap(({ cutOff = [] }) => cutOff)
    const isReported = (field: FieldDifference, of: Difference): boolean => {
      const isStaleStatus = stale.includes(of.object) && this.#isOwn(of) && field.path.startsWith('status.')
      if (isStaleStatus) return false
      const name = `${of.object}: ${field.path}`
      return !hidden.hides('update-trace', name, !isTrace(field, kindOf(of), this.#isOwn(of), bySpec.has(name)))
    }
    const isKeptClaim = (one: Difference): boolean => kindOf(one) === 'PersistentVolumeClaim' && one.type !== 'missing'
    const differences = this.#differencesInParts([...new Set(created)].map(withoutFinishedJobs), withoutFinishedJobs(reached))
    const all = withFields(differences, isReported).filter((one) => !hidden.hides('update-trace', one.object, isKeptClaim(one)))
    // Pods only repeat what is wrong with their workload.
    return all.some((one) => workloadKinds.includes(kindOf(one))) ? all.filter((one) => kindOf(one) !== 'Pod') : all
  }

  /**
   * Finds an update that did nothing because it would have to change immutable fields. Returns those in which `updated` differs from the
   * creations with the new spec (`after`). Returns none if the update changed any dependent object.
   */
  unapplied(before: readonly Snapshot[], after: readonly Snapshot[], updated: Snapshot, edit: Edit): Difference[] {
    if (this.effects(before, updated, edit).some((one) => !this.#isOwn(one))) return []
    const changed = this.#differences(after, updated).filter(({ type }) => type === 'changed')
    const all = withFields(changed, ({ path }, of) => /^spec\.(?!volumeName)/.test(path) && Boolean(immutable[kindOf(of)]?.test(path)))
    // Claims only repeat their template.
    return all.some((one) => kindOf(one) === 'StatefulSet') ? all.filter((one) => kindOf(one) !== 'PersistentVolumeClaim') : all
  }

  /**
   * Whether this creation has other settings than the baselines within a value that varies, such as a file with a random token. It then
   * takes a second creation to learn which parts of that value are steady.
   */
  changesVaryingValue(created: Snapshot): boolean {
    return this.#steadyPartDifferences(this.#baselines, created).length > 0
  }

  /** The objects that the operator has made. */
  dependents(start: readonly KubeObject[], given: readonly KubeObject[], { objects }: Snapshot): KubeObject[] {
    const known = new Set([...start, ...given].map(({ kind, metadata }) => `${kind}/${metadata.name}`))
    return objects.filter((one) => this.#read(one) && !known.has(`${one.kind}/${one.metadata.name}`))
  }

  /** Whether the difference is in the sample's custom resource itself. */
  #isOwn(difference: Difference): boolean {
    return kindOf(difference) === this.#subject.kind && difference.object.split(/[ /]/).at(-1) === this.#subject.metadata.name
  }

  #differences(expected: readonly Snapshot[], actual: Snapshot, varying: Iterable<string> = this.#varying): Difference[] {
    return this.#oracle(expected, varying, [actual]).compare(0, stateOf(actual.objects))
  }

  /**
   * Like #differences(), but it also compares the steady parts of the values that vary. If there is only one creation, the baselines show
   * which parts are steady.
   */
  #differencesInParts(created: readonly Snapshot[], actual: Snapshot): Difference[] {
    const [first, ...others] = new Set(created)
    const models = first && others.length > 0 ? [first, ...others] : first && !this.changesVaryingValue(first) ? this.#baselines : []
    const whole = this.#differences(created, actual)
    const parts = this.#steadyPartDifferences(models, actual)
    const isSame = (a: Difference, b: Difference): boolean => a.object === b.object && a.type === b.type
    const merged = whole.map((one) => {
      const more = parts.find((other) => isSame(one, other))?.fields ?? []
      return { ...one, fields: [...one.fields, ...more.filter(({ path }) => !one.fields.some((field) => field.path === path))] }
    })
    return [...merged, ...parts.filter((one) => !whole.some((other) => isSame(one, other)))]
  }

  /** The values that vary between `runs`, and in which `actual` lacks a part that they all have. */
  #steadyPartDifferences(runs: readonly Snapshot[], actual: Snapshot): Difference[] {
    if (runs.length < 2) return []
    const states = runs.map(({ objects }) => [stateOf(objects)])
    const oracle = new Oracle(states, this.#readerFor([...runs, actual]), this.#varying)
    const changed = oracle.compare(0, stateOf(actual.objects)).filter(({ type }) => type === 'changed')
    return withFields(changed, (field, of) => Boolean(field.expected && field.actual) && oracle.varying.has(`${of.object}: ${field.path}`))
  }

  #readerFor(snapshots: readonly Snapshot[]): FieldReader {
    const isSubject = ({ kind, metadata }: KubeObject): boolean =>
      kind === this.#subject.kind && metadata.name === this.#subject.metadata.name
    return showingSpecValues(
      this.#read,
      snapshots.flatMap(({ objects }) => objects.filter(isSubject)),
    )
  }

  /**
   * Builds an oracle that expects these snapshots. It treats a name as generated only if its runs disagree on it, so each snapshot is also
   * given as a copy with those names changed. One real run is then enough. It cannot show what is steady within a value, so the
   * oracle is coarse.
   */
  #oracle(snapshots: readonly Snapshot[], varying: Iterable<string>, compared: readonly Snapshot[] = []): Oracle {
    const read = this.#readerFor([...snapshots, ...compared])
    const renamed = (one: KubeObject): KubeObject =>
      one.metadata.generateName || this.#randomlyNamedKinds.has(one.kind)
        ? { ...one, metadata: { ...one.metadata, name: `${one.metadata.name}-` } }
        : one
    const runs = snapshots.flatMap(({ objects }) => [[stateOf(objects)], [stateOf(objects.map(renamed))]])
    return new Oracle(runs, read, varying, { isCoarse: true })
  }
}

/**
 * Whether a changed field shows that the operator acted on the edit, and did not merely record it in a timestamp, a hash or a copy of the
 * spec. `isOwn` is set if the field is in the sample's custom resource.
 */
function isEffect(field: FieldDifference, kind: string, isOwn: boolean, edit: Edit): boolean {
  const { path, actual = '', expected = '' } = field
  const isStatus = path.startsWith('status.')
  if (isTime(field) || path.endsWith(orderKey) || path.endsWith('.observedGeneration')) return false
  const isWrittenByKubernetes = isStatus && [...workloadKinds, 'Pod'].includes(kind)
  if (!isOwn && !isLabelOrAnnotation(path)) return !isWrittenByKubernetes
  const isOwnSpec = isOwn && !isStatus && !path.startsWith('metadata.')
  if (isOwnSpec) return false
  // What remains is metadata and the resource's own status, where operators also do their bookkeeping.
  const name = String(edit.path.findLast((key) => typeof key === 'string'))
  const isCopy = leaves(edit.value).some((text) => actual === text || actual === `"${text}"`)
  if (isCopy && !isStatus) return true
  const isHash = /hash|checksum|digest|revision|generation|last-?applied/i.test(path) || /^"[0-9a-f]{8,}"$/.test(actual)
  const isSpecAsJson = `${actual}${expected}`.includes(`\\"${name}\\"`)
  const isEcho = isOwn && isStatus && !path.includes('.conditions.') && (isCopy || path.split('.').includes(name))
  return !isHash && !isSpecAsJson && !isEcho
}

/**
 * Whether a field in which an update differs from a creation is the operator's mistake. `dependsOnSpec` is set if the field also differs
 * between creations with the old and the new spec.
 */
function isTrace(field: FieldDifference, kind: string, isOwn: boolean, dependsOnSpec: boolean): boolean {
  const { path, expected, actual } = field
  if (isTime(field) || path.endsWith(orderKey) || immutable[kind]?.test(path)) return false
  if (!path.startsWith('status.')) {
    if (isOwn && !isLabelOrAnnotation(path)) return false
    // Restart markers and revision counters record an object's history on purpose.
    return dependsOnSpec || !/(^|\.)metadata\.annotations\.|generation|revision/i.test(path)
  }
  if (kind === 'Pod') return path === 'status.conditions.Ready'
  // A condition can appear when it is first needed, and then stay.
  if (path.includes('.conditions.')) return Boolean(expected && actual) || (actual === '"True"' && isRefusal(path))
  return dependsOnSpec || /\.(phase|state|ready\w*|observedGeneration)$/.test(path)
}

/** Leaves out the pods of workloads, which only repeat their template. */
function withoutManagedPods(snapshot: Snapshot): Snapshot {
  const isManaged = ({ kind, metadata }: KubeObject): boolean =>
    kind === 'Pod' && workloadKinds.includes(metadata.ownerReferences?.[0]?.kind ?? '')
  return { ...snapshot, objects: snapshot.objects.filter((one) => !isManaged(one)) }
}

/** Leaves out nodes and volumes, whose state follows from the pods and claims. */
function stateOf(objects: readonly KubeObject[]): State {
  return { objects: objects.filter(({ kind }) => kind !== 'Node' && kind !== 'PersistentVolume'), deleted: [] }
}

/** Leaves out finished Jobs and pods. An update may rightly run a migration that a creation does not need. */
function withoutFinishedJobs(snapshot: Snapshot): Snapshot {
  const isFinished = ({ kind, status }: Unstructured): boolean =>
    (kind === 'Job' && status?.completionTime) || (kind === 'Pod' && status?.phase === 'Succeeded')
  return { ...snapshot, objects: snapshot.objects.filter((one) => !isFinished(one as Unstructured)) }
}

/** The lengths of all Secrets' values. A random password cannot be compared between runs, but its length can. */
function secretSizes({ objects }: Snapshot): string {
  const secrets = objects.filter(({ kind }) => kind === 'Secret') as Unstructured[]
  const sizeOf = (base64: unknown): number => String(base64).replaceAll('=', '').length
  return secrets
    .flatMap(({ data = {} }) => Object.values(data).map(sizeOf))
    .sort()
    .join()
}

/** The scalars within a value, each as JSON. */
function leaves(value: unknown): string[] {
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(leaves) : [JSON.stringify(value)]
}
