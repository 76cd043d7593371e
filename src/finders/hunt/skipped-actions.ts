/**
 * Finds actions that every run without faults takes, but that a run with a fault skipped. It covers the actions that leave no trace in a
 * compared field: replacing a pod, running a Job or pod that is deleted afterwards, and renewing a generated value in a Secret.
 *
 * A change is one step of the workload, numbered from 1. Stage N is the state of a run after change N.
 */

import { grouped } from '../../base/lists.js'
import type { Hidden } from '../../faults/verdicts/hidden.js'
import { describeObject, groupKindOf } from '../../faults/verdicts/invariants/cluster-state.js'
import { ofKind } from '../../faults/verdicts/invariants/kinds.js'
import { isSame } from '../../faults/verdicts/invariants/kubernetes/same.js'
import { isService, restartsOf } from '../../faults/verdicts/invariants/pod-health.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import type { Detour } from './detour.js'
import type { FieldReader } from './fields.js'
import type { Recording, Write } from './recording.js'
import type { Difference } from './types.js'

export interface Actions {
  /**
   * The long-running pods that exist. `change` is the change in which the pod was created, and `outdated` names the ConfigMaps and Secrets
   * that it reads and that have changed since it started.
   */
  readonly pods: readonly { readonly id: string; readonly change: number; readonly outdated: readonly string[] }[]
  /** The pods that were deleted. `outdated` is as above, at the time of the deletion. */
  readonly deleted: readonly { readonly id: string; readonly outdated: readonly string[] }[]
  /** The Jobs and one-off pods that the operator created, and the keys of Secrets that it wrote. */
  readonly done: readonly { readonly id: string; readonly path: string; readonly change: number }[]
}

type Stage = { readonly actions?: Actions; readonly detour?: Detour }

/** A skipped action is reported as a difference in one of these pseudo-fields. */
export const actionPaths = { replaced: '<replaced>', ran: '<ran>', renewed: '<renewed>' } as const

/** Names an object, with `*` for a generated suffix. All pods of a Deployment get the same id, even if their templates differ. */
function idOf({ kind, metadata }: KubeObject): string {
  const prefix = metadata.generateName?.replace(`${metadata.labels?.['pod-template-hash']}-`, '')
  // The pods of a StatefulSet have a generateName too.
  const isGenerated = prefix && metadata.ownerReferences?.[0]?.kind !== 'StatefulSet'
  return describeObject({ kind, metadata: isGenerated ? { ...metadata, name: `${prefix}*` } : metadata })
}

interface Input {
  readonly id: string
  /** The keys that the pod reads. Undefined means all keys. */
  readonly keys: readonly string[] | undefined
}

/** The ConfigMaps and Secrets that the pod reads. */
function inputsOf({ metadata, spec }: Pod): Input[] {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
  const pairs = [
    ...containers.flatMap(({ envFrom = [] }) => envFrom.map(({ configMapRef, secretRef }) => [configMapRef, secretRef])),
    ...containers.flatMap(({ env = [] }) => env.map(({ valueFrom }) => [valueFrom?.configMapKeyRef, valueFrom?.secretKeyRef])),
    ...(spec?.volumes ?? []).flatMap((volume) =>
      [volume, ...(volume.projected?.sources ?? [])].map(({ configMap, secret }) => [configMap, secret]),
    ),
  ]
  function inputOf(kind: string, reference: object | undefined): Input[] {
    const {
      secretName,
      name = secretName,
      key,
      items,
    }: { secretName?: string; name?: string; key?: string; items?: { key: string }[] } = reference ?? {}
    return name ? [{ id: `${kind} ${metadata.namespace}/${name}`, keys: key ? [key] : items?.map((item) => item.key) }] : []
  }
  return pairs.flatMap(([configMap, secret]) => [...inputOf('ConfigMap', configMap), ...inputOf('Secret', secret)])
}

export function actionsOf({ events, changes, writes }: Recording, objects: readonly KubeObject[], read: FieldReader): Actions {
  const numbered = events.map((event, offset) => ({ ...event, offset }))
  const histories = grouped(numbered, ({ object }) => describeObject(object))
  const historyOf = (pod: KubeObject) =>
    (histories.get(describeObject(pod)) ?? []).filter(({ object }) => object.metadata.uid === pod.metadata.uid)
  const contentOf = (object: KubeObject | undefined, { keys }: Input): unknown =>
    [...((object && read(object)) ?? [])]
      .filter(([path]) => /^(data|binaryData)\./.test(path) && (keys?.includes(path.replace(/^\w+\./, '')) ?? true))
      .sort()

  /** The inputs that changed between the pod's latest start and the event at `end`. */
  function outdatedAt(pod: KubeObject & Pod, end: number): string[] {
    const isLatestRun = (version: Pod): boolean => version.status?.phase === 'Running' && restartsOf(version) === restartsOf(pod)
    const started = historyOf(pod).find(({ object }) => isLatestRun(object as Pod))?.offset ?? end
    return inputsOf(pod).flatMap((input) => {
      const later = (histories.get(input.id) ?? []).filter(({ offset }) => offset > started && offset < end)
      return later[0]?.previous && !isSame(contentOf(later[0].previous, input), contentOf(later.at(-1)?.object, input)) ? input.id : []
    })
  }

  const pods = objects.flatMap((object) => {
    const pod = ofKind('Pod', object)
    if (!pod || !read(pod) || !isService(pod) || pod.metadata.deletionTimestamp) return []
    const created = historyOf(pod).find(({ type }) => type === 'ADDED')?.offset ?? -1
    return { id: idOf(pod), change: changes.filter(({ offset }) => offset <= created).length, outdated: outdatedAt(pod, events.length) }
  })
  const deleted = numbered.flatMap(({ type, object, offset }) => {
    const pod = type === 'DELETED' && ofKind('Pod', object)
    return pod ? { id: idOf(pod), outdated: outdatedAt(pod, offset) } : []
  })
  return { pods, deleted, done: writes.flatMap((write) => doneBy(write, read)) }
}

function doneBy({ change, event: { type, object, previous } }: Write, read: FieldReader): Actions['done'] {
  const id = idOf(object)
  const kind = groupKindOf(object)
  const isTask = kind === 'batch/Job' || (kind === 'Pod' && !isService(object as Pod))
  if (isTask && type === 'ADDED') return [{ id, change, path: actionPaths.ran }]
  if (kind !== 'Secret' || type === 'DELETED') return []
  const before = previous && read(previous)
  const keys = [...(read(object) ?? [])].filter(([path, value]) => path.startsWith('data.') && value !== before?.get(path))
  return keys.map(([path]) => ({ id, change, path: `${path}.${actionPaths.renewed}` }))
}

const anyNameOf = (id: string): string => id.replace(/[^/]*$/, '*')

/**
 * Returns a difference for each action that the given run has skipped by `stage`. `references` has the stages of each run without faults.
 */
export function skippedActions(
  references: readonly (readonly Stage[])[],
  stage: number,
  { actions, detour }: Stage,
  hidden: Hidden,
): Difference[] {
  const usual = references.flatMap((stages) => stages[stage]?.actions ?? [])
  if (!actions || usual.length === 0) return []
  const skip = detour?.skip
  const found = new Map<string, Difference>()
  const report = (object: string, path: string, expected: string, actual: string): void =>
    void found.set(object + path, {
      object,
      type: 'changed',
      fields: [{ path, expected: JSON.stringify(expected), actual: JSON.stringify(actual) }],
    })
  const isExcused = (id: string, change: number): boolean =>
    hidden.hides(
      'missed-change-action',
      id,
      skip !== undefined && stage > skip.change && change >= skip.change && change <= skip.through + 1,
    )

  for (const { id, change, outdated } of actions.pods) {
    const isKeptCurrent = (input: string): boolean => {
      const lacksIt = (pod: Actions['deleted'][number]): boolean => pod.id === id && pod.outdated.includes(input)
      return usual.every(({ pods, deleted }) => deleted.some(lacksIt) && !pods.some(lacksIt))
    }
    const input = outdated.find(isKeptCurrent)
    const replacedIn = Math.min(...references.map((stages) => replacementOf(stages, stage, id, change)))
    if (input) report(id, actionPaths.replaced, `after ${input} changed`, 'never, so it still has the old content')
    else if (replacedIn > 0 && !isExcused(id, replacedIn)) report(id, actionPaths.replaced, `in change ${replacedIn}`, 'never')
  }

  // A name that differs between the runs without faults is generated, so only the kind is compared.
  const keyOf = (id: string): string => (usual.every(({ done }) => done.some((one) => one.id === id)) ? id : anyNameOf(id))
  for (const { id, path, change } of usual[0]?.done ?? []) {
    const changesOf = ({ done }: Actions): number[] =>
      done.filter((one) => one.path === path && keyOf(one.id) === keyOf(id)).map((one) => one.change)
    const own = changesOf(actions)
    const isSkipped =
      own.every((one) => one < change) && usual.map(changesOf).every((all) => all.includes(change) && all.length > own.length)
    // A Job or pod may have run under a different name, because its name can include a generation or an attempt number.
    const hasOtherName = actions.done.some((one) => one.path === path && one.change >= change && keyOf(one.id) === anyNameOf(id))
    if (isSkipped && !hasOtherName && !isExcused(keyOf(id), change)) report(keyOf(id), path, `in change ${change}`, 'never')
  }
  return [...found.values()]
}

/**
 * Returns the change, up to `stage`, in which a run replaced all its pods with this id that were created in change `created`. Returns 0 if
 * the run did not replace them.
 */
function replacementOf(stages: readonly Stage[], stage: number, id: string, created: number): number {
  const changesAt = (at: number): number[] => (stages[at]?.actions?.pods ?? []).filter((pod) => pod.id === id).map(({ change }) => change)
  for (let at = created + 1; at <= stage; at++) if (changesAt(at - 1).includes(created) && Math.min(...changesAt(at)) === at) return at
  return 0
}
