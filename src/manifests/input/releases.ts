/** Plans the installation and the upgrade, and gives each its assumed objects. */

import type { KubeObject } from '../../api/meta/object.js'
import { isHook } from '../../api/meta/release-hooks.js'
import { describeObject } from '../../checks/invariants/cluster-state.js'
import { isSame } from '../../checks/invariants/kubernetes/same.js'
import { annotationList, defines, identityOf, isDefinition, isKind } from '../objects.js'
import type { ChartRecording } from '../recording.js'
import type { Action, RehearsalSpec, Release } from '../rehearsal-spec.js'
import { annotatedPlan } from './annotated-plan.js'
import { assumeMissingObjects, type Supply } from './assumed-objects.js'
import type { Assumptions } from './assumptions.js'
import { contradictionOf, creatingHooksOf } from './contradictions.js'
import { affectsPods, asWritten, type Entry, isExported, lastOfEach, type ReleaseEvent } from './entries.js'
import { deletedBy, deletionClause, objectsOf, type Plan } from './plan.js'
import { recordedPlan } from './recorded-plan.js'

interface Input {
  /** The plain manifests of the installation, and of the upgrade if there is one. A chart's objects are in `recording`. */
  readonly first: readonly Entry[]
  readonly second: readonly Entry[] | undefined
  readonly recording: ChartRecording | undefined
  readonly prunes: boolean | undefined
  readonly namespace: string
}

export interface Plans extends Input {
  readonly install: Plan
  readonly upgrade: Plan | undefined
  /** The objects of the installation, and those after the upgrade. Both include the hooks that ran. */
  readonly before: readonly Entry[]
  readonly after: readonly Entry[]
}

const identitiesOf = (entries: readonly Entry[]): Set<string> => new Set(objectsOf(entries).map(identityOf))

export function planReleases(input: Input, assumed: Assumptions): Plans {
  const { first, second, recording } = input
  for (const kind of recording?.assumedKinds ?? [])
    assumed.add('These kinds of custom resource have a CRD in the cluster, and are valid', kind)
  const install = planOf(input, 'install', first, [], assumed)
  const before = lastOfEach(install.entries)
  if (!second) return { ...input, install, upgrade: undefined, before, after: before }
  const upgrade = planOf(input, 'upgrade', second, recording ? [] : pruned(input, assumed), assumed)
  const deleted = deletedBy(upgrade.actions)
  const after = lastOfEach([...before.filter(({ object }) => !deleted.has(identityOf(object))), ...upgrade.entries])
  return { ...input, install, upgrade, before, after }
}

/** The plan of one release. Plain manifests are applied before the chart, but after those of its Namespaces that they are in. */
function planOf(
  { recording, namespace }: Input,
  event: ReleaseEvent,
  entries: readonly Entry[],
  toDelete: KubeObject[],
  assumed: Assumptions,
): Plan {
  const plain = annotatedPlan(entries, event, toDelete, assumed)
  const recorded = recording?.[event]
  if (!recorded) return plain
  const chart = recordedPlan(recorded, event, namespace)
  const inUse = new Set(entries.map(({ object }) => object.metadata.namespace))
  const createsSharedNamespace = (action: Action): boolean =>
    (action.type === 'apply' || action.type === 'create') && isKind(action.object, 'Namespace') && inUse.has(action.object.metadata.name)
  return {
    entries: [...plain.entries, ...chart.entries],
    actions: [
      ...chart.actions.filter(createsSharedNamespace),
      ...plain.actions,
      ...chart.actions.filter((action) => !createsSharedNamespace(action)),
    ],
    idleHooks: [...plain.idleHooks, ...chart.idleHooks],
  }
}

/** The annotations that exempt an object from pruning. */
const keepers = [
  ['helm.sh/resource-policy', 'keep'],
  ['kustomize.toolkit.fluxcd.io/prune', 'disabled'],
  ['argocd.argoproj.io/sync-options', 'prune=false'],
] as const

/** The objects that the upgrade deletes: those that it no longer has, if Helm rendered both releases or the input says so. */
function pruned({ first, second = [], prunes }: Input, assumed: Assumptions): KubeObject[] {
  const present = identitiesOf(second)
  const isHelms = second.some(({ manifest }) => manifest.helm)
  const left = first.filter(({ object }) => !present.has(identityOf(object)) && !isHook(object))
  const stays = ({ object, manifest }: Entry): boolean =>
    !(prunes || (isHelms && manifest.helm)) || keepers.some(([key, value]) => annotationList(object, key).includes(value))
  for (const { object } of left.filter(stays))
    assumed.add('The upgrade lacks these objects, and does not delete them', describeObject(object))
  return objectsOf(left.filter((entry) => !stays(entry)))
}

/** Adds the assumed objects to the plans. Choose the nodes first, because this removes fields from the workloads. */
export function completeReleases(plans: Plans, assumed: Assumptions): Pick<RehearsalSpec, 'release' | 'upgrade'> {
  const { install, upgrade, after } = plans
  const idle = ({ idleHooks }: Plan, event: ReleaseEvent): Clause[] =>
    clauses(idleHooks, `which is a hook that does not run at an ${event}`)
  // Helm refuses to take over an object that was made elsewhere.
  const later = clauses(objectsOf(upgrade?.entries.filter(({ isValidated }) => isValidated) ?? []), 'which only the upgrade creates')
  const first = supply(plans, install.entries, [...later, ...idle(install, 'install')], [], assumed)
  if (!upgrade) return { release: releaseOf(plans, install, first) }
  const deleted = deletedBy([...install.actions, ...upgrade.actions])
  const kept = after.filter((entry) => !upgrade.entries.includes(entry) && !deleted.has(identityOf(entry.object)))
  const gone = [...deleted].map(([identity, object]): Clause => [identity, deletionClause(object)])
  const second = supply(plans, [...kept, ...upgrade.entries], [...idle(upgrade, 'upgrade'), ...gone], first.assumedObjects, assumed)
  const removed = [...deletedBy(upgrade.actions).values()].filter((object) => !isHook(object))
  return { release: releaseOf(plans, install, first), upgrade: { ...releaseOf(plans, upgrade, second), removed } }
}

/** Why an object of the input is missing from a release, as in "which only the upgrade creates". */
type Clause = readonly [identity: string, text: string]
const clauses = (objects: readonly KubeObject[], text: string): Clause[] => objects.map((object) => [identityOf(object), text])

/** The assumed objects of one release. What the installation assumed is still there at the upgrade. */
function supply(
  { recording }: Plans,
  entries: readonly Entry[],
  atOtherTimes: readonly Clause[],
  assumedEarlier: readonly KubeObject[],
  assumed: Assumptions,
): Supply {
  const evidence = {
    objects: objectsOf(entries),
    atOtherTimes: new Map(atOtherTimes),
    isExport: entries.some(({ manifest }) => isExported(manifest.object)),
    isOwnName: recording?.isOwnName,
  }
  const granted = new Set(assumedEarlier.map(identityOf))
  return assumeMissingObjects(
    entries,
    (wanted) => (granted.has(identityOf(wanted)) ? undefined : contradictionOf(wanted, evidence)),
    assumed,
  )
}

function releaseOf(plans: Plans, plan: Plan, { assumedObjects, absent }: Supply): Release {
  const entries = lastOfEach(plan.entries)
  return {
    helm: plans.recording?.install.helm,
    actions: actionsWith(assumedObjects, plan, plans.recording),
    absent,
    active: [...assumedObjects, ...objectsOf(entries).filter(affectsPods)],
    passive: objectsOf(entries).filter((object) => !affectsPods(object)),
    unvalidated: unvalidatedOf(plans, entries),
  }
}

/** The plan's actions, with writes of the assumed objects. Each is written at the start, or after the first hook that may create it. */
function actionsWith(assumedObjects: readonly KubeObject[], plan: Plan, recording: ChartRecording | undefined): Action[] {
  const objects = objectsOf(lastOfEach(plan.entries))
  const identities = new Set(assumedObjects.map(identityOf))
  // The controller that makes an assumed object would create it again as soon as it is deleted.
  const actions = plan.actions.filter((action) => action.type !== 'delete' || !identities.has(identityOf(action.object)))
  const atStart: KubeObject[] = []
  for (const object of assumedObjects) {
    const hooks = recording?.isOwnName(String(object.metadata.name)) ? creatingHooksOf(object, objects).map(identityOf) : []
    const at = actions.findIndex((action) => action.type === 'wait' && action.objects.some((one) => hooks.includes(identityOf(one))))
    if (at < 0) atStart.push(object)
    else actions.splice(at + 1, 0, { type: 'sync', objects: [object] })
  }
  const [head, ...tail] = actions
  if (head?.type === 'sync') return [{ type: 'sync', objects: [...atStart, ...head.objects] }, ...tail]
  return [{ type: 'sync', objects: atStart }, ...actions]
}

/**
 * The objects for the step `validate`, which no API server would otherwise see as they are written: those that do not affect pods, and
 * those that the check has rewritten, such as a Service with a `nodePort`.
 */
function unvalidatedOf({ first, second = [] }: Plans, entries: readonly Entry[]): KubeObject[] {
  const plain = [...first, ...second]
  const exported = identitiesOf(plain.filter(({ manifest }) => isExported(manifest.object)))
  const rewritten = identitiesOf(
    plain.filter((entry) => !isKind(entry.object, 'Secret', 'ConfigMap') && !isSame(entry.object, asWritten(entry))),
  )
  return entries.flatMap((entry) => {
    const { object, isValidated } = entry
    // The custom resources beside a chart need its definitions.
    if (isValidated) return isDefinition(object) && plain.some((one) => defines(object, one.object)) ? object : []
    if (!affectsPods(object)) return object
    return rewritten.has(identityOf(object)) && !exported.has(identityOf(object)) ? asWritten(entry) : []
  })
}
