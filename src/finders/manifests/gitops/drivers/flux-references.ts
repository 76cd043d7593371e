/**
 * Finds the objects that a Kustomization or HelmRelease waits for in vain. A cluster can have objects that its repository lacks, so that
 * takes evidence: the change removes the object, its name is a misspelling, or the change adds a reference that nothing else could satisfy.
 */
import { isMisspelling } from '../../../../base/nearest.js'
import { formatPath } from '../../../../base/schema.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { isFluxObject } from '../../input/gitops.js'
import { secretsMadeFrom } from '../../input/operator-secrets.js'
import { builtInNamespaces, valueAt } from '../../objects.js'
import type { FieldPath } from '../../types.js'
import { mayNeedDefinition } from '../dependencies.js'
import { listAt, SyncFailure, textAt } from '../fields.js'
import { type Application, addFailure } from './application.js'
import type { Discovery } from './discovery.js'
import { defaultedFields, referenceOf } from './flux-source.js'

interface Reference {
  readonly field: FieldPath
  readonly kind: string
  readonly namespace: string
  readonly name: string
}

const isOfFlux = ({ declaration }: Application): boolean => declaration !== undefined && isFluxObject(declaration.object)

function referencesOf({ declaration }: Application): Reference[] {
  const object = declaration?.object
  if (!object) return []
  const itemsAt = (...path: string[]): FieldPath[] => listAt(object, 'spec', ...path).map((_, i) => ['spec', ...path, i])
  const fields = [
    ...['sourceRef', 'chartRef', 'chart.spec.sourceRef'].map((path) => ['spec', ...path.split('.')]),
    ...[itemsAt('dependsOn'), itemsAt('valuesFrom'), itemsAt('postBuild', 'substituteFrom')].flat(),
    // With `wait`, Flux ignores the health checks.
    ...(valueAt(object, 'spec', 'wait') ? [] : itemsAt('healthChecks')),
  ]
  const named = fields.flatMap((field): Reference[] => {
    const [kind, namespace, name] = referenceOf(valueAt(object, ...field), object)
    return name && !valueAt(object, ...field, 'optional') ? [{ field, kind: kind || object.kind, namespace, name }] : []
  })
  const name = textAt(object, 'spec', 'storageNamespace')
  return name ? [...named, { field: ['spec', 'storageNamespace'], kind: 'Namespace', namespace: '', name }] : named
}

const isObject = ({ kind, namespace, name }: Reference, { metadata, ...object }: KubeObject): boolean =>
  kind === 'Namespace'
    ? metadata.namespace === name || (object.kind === kind && metadata.name === name)
    : object.kind === kind && metadata.name === name && (metadata.namespace ?? namespace) === namespace

/** The applications of one root, in one revision. */
interface Cluster {
  readonly applications: readonly Application[]
  /** Apart from those of charts. */
  readonly objects: readonly KubeObject[]
}

function clusterOf(discovery: Discovery | undefined, root: string): Cluster {
  const applications = discovery?.applications.filter((one) => one.root === root) ?? []
  const declared = applications.flatMap(({ declaration }) => declaration?.object ?? [])
  const built = applications.flatMap((one) => discovery?.manifestsOf(one).map(({ object }) => object) ?? [])
  return { applications, objects: [...declared, ...built, ...built.flatMap(secretsMadeFrom)] }
}

const mayCreateObjects = (object: KubeObject): boolean => mayNeedDefinition(object) && !object.apiVersion.includes('fluxcd')

function exists(reference: Reference, { applications, objects }: Cluster): boolean {
  const { kind, namespace, name } = reference
  if (objects.some((one) => isObject(reference, one))) return true
  // `flux bootstrap` creates the source flux-system.
  if (kind !== 'Namespace') return name === 'flux-system' && namespace === name
  return builtInNamespaces.includes(name) || applications.some(({ content }) => content?.createsNamespace && content.namespace === name)
}

/** Why the missing object is a mistake, as a clause that follows its name. `isWritten` is whether any file has it, even an unused one. */
function evidenceFor(reference: Reference, isWritten: boolean, now: Cluster, base: Cluster): string | undefined {
  const { field, kind, name } = reference
  const isComplete = now.applications.every(({ content }) => content)
  if (exists(reference, base)) return isComplete || !isWritten ? 'which the change removes' : undefined
  if (isWritten) return undefined
  const isDependency = field[1] === 'dependsOn'
  const isMeant = ({ metadata }: KubeObject): boolean =>
    metadata.name === name ? isDependency || field.at(-1) === 'sourceRef' : isMisspelling(name, metadata.name)
  const meant = now.objects.find((one) => one.kind === kind && isMeant(one))?.metadata
  if (meant) return `which the repository lacks. Did you mean ${[meant.namespace ?? [], meant.name].flat().join('/')}?`
  const isNew = base.objects.length > 0 && !base.applications.flatMap(referencesOf).some((one) => one.kind === kind && one.name === name)
  const hasAllObjects = !now.applications.some(({ content }) => content?.charts?.length) && !now.objects.some(mayCreateObjects)
  const needsRepository = isDependency || kind === 'Namespace' || (field[1] === 'healthChecks' && hasAllObjects)
  return isNew && needsRepository && isComplete ? 'which nothing in the repository creates' : undefined
}

/** Whether a chain of `dependsOn` leads from the reference to `end`. */
function leadsTo(reference: Reference, end: Application, cluster: Cluster, seen = new Set<Application>()): boolean {
  const next = cluster.applications.find(({ declaration }) => declaration && isObject(reference, declaration.object))
  if (reference.field[1] !== 'dependsOn' || !next || seen.size === seen.add(next).size) return false
  return next === end || referencesOf(next).some((one) => leadsTo(one, end, cluster, seen))
}

function checkReference(reference: Reference, application: Application, discovery: Discovery, now: Cluster, base: Cluster): void {
  const { field, kind, namespace, name } = reference
  const described = `${kind} ${[namespace || [], name].flat().join('/')}`
  const fail = (clause: string): void =>
    addFailure(application, new SyncFailure(`its ${formatPath(field.slice(1))} needs ${described}, ${clause}`, { field }))
  if (leadsTo(reference, application, now)) fail('which in turn waits for it')
  if (exists(reference, now)) return
  const clause = evidenceFor(reference, discovery.written.find(kind, namespace, name).length > 0, now, base)
  if (clause) fail(clause)
  else if (field[1] === 'dependsOn' || field[1] === 'healthChecks')
    application.assumed.assume('made-elsewhere', 'Flux waits for these, which are made elsewhere', described)
}

/** A patch from outside may add a required field to a root's object, but not if the other objects of the base all had it themselves. */
function checkDefaultedFields(application: Application, base: Cluster): void {
  const object = application.declaration?.object
  const peers = base.applications.flatMap(({ declaration }) => (declaration?.object.kind === object?.kind ? declaration?.object : []))
  for (const field of defaultedFields.map((name) => ['spec', name]))
    if (peers.length > 0 && valueAt(object, ...field) === undefined && peers.every((one) => valueAt(one, ...field) !== undefined))
      addFailure(application, new SyncFailure(`${formatPath(field)} is required`, { field }))
}

/** Gives a failure to each application of Flux that has such a reference. */
export function findBrokenReferences(discovery: Discovery, baseDiscovery?: Discovery): void {
  for (const root of new Set(discovery.applications.map((one) => one.root))) {
    const now = clusterOf(discovery, root)
    const base = clusterOf(baseDiscovery, root)
    for (const application of now.applications.filter((one) => !one.isExcluded && isOfFlux(one))) {
      for (const reference of referencesOf(application)) checkReference(reference, application, discovery, now, base)
      checkDefaultedFields(application, base)
    }
  }
}
