/**
 * Plans the installation, the upgrade and a chart's later steps (upgrade to the same chart, rollback and uninstall). It adds to each plan
 * the assumed objects, which are the objects that pods need and the input lacks.
 */

import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { isSame } from '../../../faults/verdicts/invariants/kubernetes/same.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isHook } from '../../../kubernetes/api/meta/release-hooks.js'
import { annotationList, defines, identityOf, isDefinition, isKind, namespaceObject } from '../objects.js'
import { type ChartRecording, type LaterStep, laterSteps } from '../recording.js'
import type { Action, RehearsalSpec, Release } from '../rehearsal-spec.js'
import { type Adaptation, adaptationsOf, keepAdaptations } from './adaptations.js'
import { annotatedPlan } from './annotated-plan.js'
import { assumeMissingObjects, type Supply } from './assumed-objects.js'
import type { Assumptions } from './assumptions.js'
import { contradictionOf, creatingHooksOf } from './contradictions.js'
import { affectsPods, asWritten, type Entry, isExported, lastOfEach, type ReleaseEvent } from './entries.js'
import { type CheckInput, existsAlready } from './gitops.js'
import { ownNamesOf } from './own-names.js'
import { deletedBy, deletionClause, objectsOf, type Plan } from './plan.js'
import { recordedPlan } from './recorded-plan.js'
import type { Sync } from './sync-policy.js'

interface Input extends Pick<CheckInput, 'sync' | 'upgradeSync' | 'absentNamespaces'> {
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
  readonly later: Readonly<Partial<Record<LaterStep, Plan>>>
  /** The names that the chart builds from the name of its release. */
  readonly ownNames: ReadonlySet<string>
  /** The objects of the installation (`before`), and the objects that exist after the upgrade (`after`). Both include hooks that ran. */
  readonly before: readonly Entry[]
  readonly after: readonly Entry[]
}

const identitiesOf = (entries: readonly Entry[]): Set<string> => new Set(objectsOf(entries).map(identityOf))

export function planReleases(input: Input, assumed: Assumptions): Plans {
  const { first, second, recording } = input
  for (const kind of recording?.assumedKinds ?? [])
    assumed.assume('custom-resource', 'These kinds of custom resource have a CRD in the cluster, and are valid', kind)
  for (const api of recording?.absentApis ?? [])
    assumed.assume('absent-api', 'The cluster lacks these APIs, which the templates test for. --api-versions adds one', api)
  const recorded = laterSteps.flatMap((step) => {
    const one = recording?.later[step]
    return one ? [[step, recordedPlan(one, step, input.namespace)] as const] : []
  })
  const common = { ...input, later: Object.fromEntries(recorded), ownNames: ownNamesOf(recording) }
  const install = planOf(input, 'install', first, [], assumed)
  const before = lastOfEach(install.entries)
  if (!second) return { ...common, install, upgrade: undefined, before, after: before }
  const upgrade = planOf(input, 'upgrade', updated(input), recording && !input.prunes ? [] : pruned(input, assumed), assumed)
  const deleted = deletedBy(upgrade.actions)
  const after = lastOfEach([...before.filter(({ object }) => !deleted.has(identityOf(object))), ...upgrade.entries])
  return { ...common, install, upgrade, before, after }
}

/**
 * Returns the plan of one release. The order is: the chart's Namespaces that the plain manifests need, then the plain manifests, and then
 * the rest of the chart.
 */
function planOf(
  { first, recording, namespace, sync, upgradeSync }: Input,
  event: ReleaseEvent,
  entries: readonly Entry[],
  toDelete: KubeObject[],
  assumed: Assumptions,
): Plan {
  const ownSync = event === 'install' ? sync : upgradeSync
  const plain = {
    ...annotatedPlan(entries, event, toDelete, assumed, ownSync),
    writeModes: ownSync && writeModesOf(entries, first, ownSync),
  }
  const recorded = event === 'install' ? recording?.install : recording?.upgrade
  if (!recorded) return ownSync?.waitsForClaims ? { ...plain, wait: true } : plain
  const chart = recordedPlan(recorded, event, namespace)
  const inUse = new Set(entries.map(({ object }) => object.metadata.namespace))
  const createsSharedNamespace = (action: Action): boolean =>
    (action.type === 'apply' || action.type === 'create') && isKind(action.object, 'Namespace') && inUse.has(action.object.metadata.name)
  return {
    wait: chart.wait,
    entries: [...plain.entries, ...chart.entries],
    actions: [
      ...chart.actions.filter(createsSharedNamespace),
      ...plain.actions,
      ...chart.actions.filter((action) => !createsSharedNamespace(action)),
    ],
    idleHooks: [...plain.idleHooks, ...chart.idleHooks],
  }
}

function writeModesOf(entries: readonly Entry[], first: readonly Entry[], { policyOf }: Sync): Release['writeModes'] {
  // Both tools also obey the mark that the object in the cluster has.
  const forcedBefore = identitiesOf(first.filter(({ object }) => policyOf(object).isRecreated))
  const modes = objectsOf(entries.filter(({ manifest }) => !existsAlready(manifest))).flatMap((object) => {
    const { verb = 'apply', isDiffedOnServer, isRecreated: isForced } = policyOf(object)
    const isRecreated = isForced || (!isDiffedOnServer && forcedBefore.has(identityOf(object)))
    return verb === 'apply' && !isRecreated ? [] : [[identityOf(object), { verb, isDiffedOnServer, isRecreated }]]
  })
  return Object.fromEntries(modes)
}

/** The entries of the upgrade. An object that is created only once stays as the first release has it. */
function updated({ first, second = [], upgradeSync }: Input): Entry[] {
  const old = new Map(first.map((entry) => [identityOf(entry.object), entry]))
  return second.map((entry) => (upgradeSync?.policyOf(entry.object).isCreatedOnce && old.get(identityOf(entry.object))) || entry)
}

/** The annotations that exempt an object from pruning, if it is unknown which program applies it. */
const keepers = [
  ['helm.sh/resource-policy', 'keep'],
  ['kustomize.toolkit.fluxcd.io/prune', 'disabled'],
  ['argocd.argoproj.io/sync-options', 'prune=false'],
] as const

/**
 * Returns the objects of the first release that the upgrade deletes. An object that the upgrade lacks is deleted if `prunes` is set or Helm
 * rendered both releases, unless it is a hook or is marked to be kept.
 */
function pruned({ first, second = [], prunes, upgradeSync }: Input, assumed: Assumptions): KubeObject[] {
  const present = identitiesOf(second)
  const isHelms = second.some(({ manifest }) => manifest.helm)
  const left = first.filter(({ object }) => !present.has(identityOf(object)) && !isHook(object))
  const isKept = ({ object, manifest }: Entry): boolean =>
    upgradeSync && !existsAlready(manifest)
      ? upgradeSync.policyOf(object).isKept === true
      : keepers.some(([key, value]) => annotationList(object, key).includes(value))
  const stays = (entry: Entry): boolean => !(prunes ?? (isHelms && entry.manifest.helm)) || isKept(entry)
  for (const { object } of left.filter(stays))
    assumed.assume('unpruned-object', 'The upgrade lacks these objects, and does not delete them', describeObject(object))
  return objectsOf(left.filter((entry) => !stays(entry)))
}

/** Adds the assumed objects to the plans. Choose the nodes first, because this removes fields from the workloads. */
export function completeReleases(plans: Plans, assumed: Assumptions): Pick<RehearsalSpec, 'release' | 'upgrade' | 'later'> {
  const { install, upgrade, later } = plans
  // An object that Helm creates in the upgrade cannot be assumed to exist earlier, because Helm would refuse to take it over.
  const ofUpgrade = clauses(objectsOf(upgrade?.entries.filter(({ isValidated }) => isValidated) ?? []), 'which only the upgrade creates')
  const adaptations = adaptationsOf(install.entries)
  const first = supply(plans, install.entries, [...ofUpgrade, ...idleClauses(install, 'install')], [], assumed)
  const installed: Stage = { plan: install, supply: first, history: [install], assumedObjects: first.assumedObjects, adaptations }
  const next = (previous: Stage, plan: Plan | undefined, event: ReleaseEvent): Stage | undefined =>
    plan && stageAfter(plans, previous, plan, event, assumed)
  const upgraded = next(installed, upgrade, 'upgrade')
  const current = upgraded ?? installed
  const again = next(current, later.upgrade, 'upgrade')
  const rollback = next(again ?? current, later.rollback, 'rollback')
  const uninstall = next(current, later.uninstall, 'uninstall')
  const release = (stage: Stage): Release => releaseOf(plans, stage.plan, stage.supply)
  const removed = [...deletedBy(upgrade?.actions ?? []).values()].filter((object) => !isHook(object))
  return {
    release: release(installed),
    ...(upgraded && { upgrade: { ...release(upgraded), removed } }),
    later: { upgrade: again && release(again), rollback: rollback && release(rollback), uninstall: uninstall && release(uninstall) },
  }
}

/** One plan, with its assumed objects. */
interface Stage {
  readonly plan: Plan
  readonly supply: Supply
  /** The plans up to and including this one, and the assumed objects of all those plans. */
  readonly history: readonly Plan[]
  readonly assumedObjects: readonly KubeObject[]
  readonly adaptations: readonly Adaptation[]
}

function stageAfter(plans: Plans, previous: Stage, plan: Plan, event: ReleaseEvent, assumed: Assumptions): Stage {
  const history = [...previous.history, plan]
  // The hooks of an uninstall can still use the objects that the uninstall deletes, so only earlier deletions count there.
  const deleted = deletedBy((event === 'uninstall' ? previous.history : history).flatMap(({ actions }) => actions))
  const rewritten = identitiesOf(plan.entries)
  const kept = lastOfEach(previous.history.flatMap(({ entries }) => entries)).filter(
    ({ object }) => !rewritten.has(identityOf(object)) && !deleted.has(identityOf(object)),
  )
  const deleter = event === 'uninstall' ? 'upgrade' : event
  const gone = [...deleted].map(([identity, object]): Clause => [identity, deletionClause(object, deleter)])
  const own = adaptationsOf(plan.entries)
  const supplied = supply(plans, [...kept, ...plan.entries], [...idleClauses(plan, event), ...gone], previous.assumedObjects, assumed)
  keepAdaptations(previous.adaptations, own)
  const assumedObjects = [...previous.assumedObjects, ...supplied.assumedObjects]
  return { plan, supply: supplied, history, assumedObjects, adaptations: [...previous.adaptations, ...own] }
}

const idleClauses = ({ idleHooks }: Plan, event: ReleaseEvent): Clause[] =>
  clauses(idleHooks, `which is a hook that does not run at ${event === 'rollback' ? 'a' : 'an'} ${event}`)

/** Why an object of the input is missing from a release, as in "which only the upgrade creates". */
type Clause = readonly [identity: string, text: string]
const clauses = (objects: readonly KubeObject[], text: string): Clause[] => objects.map((object) => [identityOf(object), text])

/** Returns the assumed objects of one release. An object that an earlier release assumed still exists, so it is never contradicted. */
function supply(
  { ownNames, absentNamespaces = new Map() }: Plans,
  entries: readonly Entry[],
  atOtherTimes: readonly Clause[],
  assumedEarlier: readonly KubeObject[],
  assumed: Assumptions,
): Supply {
  const ofNamespaces = [...absentNamespaces].flatMap(([name, clause]) => clauses([namespaceObject(name)], clause))
  const evidence = {
    objects: objectsOf(entries),
    atOtherTimes: new Map([...ofNamespaces, ...atOtherTimes]),
    isExport: entries.some(({ manifest }) => isExported(manifest.object)),
    ownNames,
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
    actions: actionsWith(assumedObjects, plan, plans.ownNames),
    writeModes: plan.writeModes,
    wait: plan.wait,
    absent,
    active: [...assumedObjects, ...objectsOf(entries).filter(affectsPods)],
    passive: objectsOf(entries).filter((object) => !affectsPods(object)),
    unvalidated: unvalidatedOf(plans, entries),
  }
}

/**
 * Returns the plan's actions with writes of the assumed objects added. An assumed object is written at the start. If it is named after the
 * release and a hook Job may create it, it is written after the first such hook instead.
 */
function actionsWith(assumedObjects: readonly KubeObject[], plan: Plan, ownNames: ReadonlySet<string>): Action[] {
  const objects = objectsOf(lastOfEach(plan.entries))
  const identities = new Set(assumedObjects.map(identityOf))
  // The controller that makes an assumed object would create it again as soon as it is deleted.
  const actions = plan.actions.filter((action) => action.type !== 'delete' || !identities.has(identityOf(action.object)))
  const atStart: KubeObject[] = []
  for (const object of assumedObjects) {
    const hooks = ownNames.has(object.metadata.name) ? creatingHooksOf(object, objects).map(identityOf) : []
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
    // Helm's objects need no validation. A CRD of the chart is applied anyway if the plain manifests have custom resources of its kind.
    if (isValidated) return isDefinition(object) && plain.some((one) => defines(object, one.object)) ? object : []
    if (!affectsPods(object)) return object
    return rewritten.has(identityOf(object)) && !exported.has(identityOf(object)) ? asWritten(entry) : []
  })
}
