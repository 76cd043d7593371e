/**
 * Finds the actions that every run without faults takes and that leave no trace in a compared field: replacing a pod, running a Job or pod
 * that is deleted afterwards, and renewing a generated value in a Secret. A run that skips one looks right in every other way.
 */
import type { KubeObject } from '../api/meta/object.js'
import type { Pod } from '../api/types/core-v1.js'
import { grouped } from '../base/lists.js'
import type { Hidden } from '../checks/hidden.js'
import { describeObject, groupKindOf } from '../checks/invariants/cluster-state.js'
import { ofKind } from '../checks/invariants/kinds.js'
import { isSame } from '../checks/invariants/kubernetes/same.js'
import { isService } from '../checks/invariants/pod-health.js'
import type { Detour } from './detour.js'
import type { FieldReader } from './fields.js'
import type { Recording, Write } from './recording.js'
import type { Difference } from './types.js'

export interface Actions {
  /** The pods that exist, with the change in which each was created and what has changed since it started. */
  readonly pods: readonly { readonly id: string; readonly change: number; readonly outdated: readonly string[] }[]
  /** The ids of the pods that were deleted. */
  readonly deleted: readonly string[]
  /** The tasks that the operator ran, and the keys that it renewed. */
  readonly done: readonly { readonly id: string; readonly path: string; readonly change: number }[]
}

type Stage = { readonly actions?: Actions; readonly detour?: Detour }

/** A skipped action is a difference in one of these fields, which no object has. */
export const actionPaths = { replaced: '<replaced>', ran: '<ran>', renewed: '<renewed>' } as const

/** The same for all pods of a Deployment, whatever their template. */
function idOf({ kind, metadata }: KubeObject): string {
  const prefix = metadata.generateName?.replace(`${metadata.labels?.['pod-template-hash']}-`, '')
  // The pods of a StatefulSet have a generateName too.
  const isGenerated = prefix && metadata.ownerReferences?.[0]?.kind !== 'StatefulSet'
  return describeObject({ kind, metadata: isGenerated ? { ...metadata, name: `${prefix}*` } : metadata })
}

/** The ConfigMaps and Secrets that the pod reads. */
function inputsOf({ metadata, spec }: Pod): string[] {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
  const pairs = [
    ...containers.flatMap(({ envFrom = [] }) => envFrom.map(({ configMapRef, secretRef }) => [configMapRef?.name, secretRef?.name])),
    ...containers.flatMap(({ env = [] }) => env.map(({ valueFrom }) => [valueFrom?.configMapKeyRef?.name, valueFrom?.secretKeyRef?.name])),
    ...(spec?.volumes ?? []).flatMap(({ configMap, secret, projected }) => [
      [configMap?.name, secret?.secretName],
      ...(projected?.sources ?? []).map((source) => [source.configMap?.name, source.secret?.name]),
    ]),
  ]
  const ids = (kind: string, name: string | undefined): string[] => (name ? [`${kind} ${metadata.namespace}/${name}`] : [])
  return [...new Set(pairs.flatMap(([configMap, secret]) => [...ids('ConfigMap', configMap), ...ids('Secret', secret)]))]
}

export function actionsOf({ events, changes, writes }: Recording, objects: readonly KubeObject[], read: FieldReader): Actions {
  const histories = grouped(
    events.map((event, offset) => ({ ...event, offset })),
    ({ object }) => describeObject(object),
  )
  const contentOf = (object: KubeObject | undefined): unknown =>
    [...((object && read(object)) ?? [])].filter(([path]) => /^(data|binaryData)\./.test(path)).sort()
  function hasChangedSince(input: string, started: number): boolean {
    const later = (histories.get(input) ?? []).filter(({ offset }) => offset > started)
    return later[0]?.previous !== undefined && !isSame(contentOf(later[0].previous), contentOf(later.at(-1)?.object))
  }
  const pods = objects.flatMap((object) => {
    const pod = ofKind('Pod', object)
    if (!pod || !read(pod) || !isService(pod) || pod.metadata.deletionTimestamp) return []
    const own = (histories.get(describeObject(pod)) ?? []).filter((event) => event.object.metadata.uid === pod.metadata.uid)
    const created = own[0]?.type === 'ADDED' ? own[0].offset : -1
    const started =
      created < 0 ? created : (own.find((event) => (event.object as Pod).status?.phase === 'Running')?.offset ?? events.length)
    const change = changes.filter(({ offset }) => offset <= created).length
    return { id: idOf(pod), change, outdated: inputsOf(pod).filter((input) => hasChangedSince(input, started)) }
  })
  const deleted = events.filter(({ type, object }) => type === 'DELETED' && object.kind === 'Pod').map(({ object }) => idOf(object))
  return { pods, deleted, done: writes.flatMap((write) => doneBy(write, read)) }
}

function doneBy({ change, event: { type, object, previous } }: Write, read: FieldReader): Actions['done'] {
  const [id, kind] = [idOf(object), groupKindOf(object)]
  const isTask = kind === 'batch/Job' || (kind === 'Pod' && !isService(object as Pod))
  if (isTask && type === 'ADDED') return [{ id, change, path: actionPaths.ran }]
  if (kind !== 'Secret' || type === 'DELETED') return []
  const before = previous && read(previous)
  const keys = [...(read(object) ?? [])].filter(([path, value]) => path.startsWith('data.') && value !== before?.get(path))
  return keys.map(([path]) => ({ id, change, path: `${path}.${actionPaths.renewed}` }))
}

/** `references` have the stages of each run without faults. */
export function skippedActions(
  references: readonly (readonly Stage[])[],
  stage: number,
  { actions, detour }: Stage,
  hidden: Hidden,
): Difference[] {
  const usual = references.flatMap((stages) => stages[stage]?.actions ?? [])
  if (!actions || usual.length === 0) return []
  const found = new Map<string, Difference>()
  const report = (object: string, path: string, expected: string, actual: string): void =>
    void found.set(object + path, {
      object,
      type: 'changed',
      fields: [{ path, expected: JSON.stringify(expected), actual: JSON.stringify(actual) }],
    })
  const isExcused = (id: string, change: number): boolean =>
    hidden.hides('missed-change-action', id, change >= (detour?.skip?.change ?? Number.POSITIVE_INFINITY))

  for (const { id, change, outdated } of actions.pods) {
    const isKeptCurrent = (input: string): boolean =>
      usual.every(({ pods, deleted }) => deleted.includes(id) && !pods.some((pod) => pod.id === id && pod.outdated.includes(input)))
    const input = outdated.find(isKeptCurrent)
    const replacedIn = Math.min(...references.map((stages) => replacementOf(stages, stage, id, change)))
    if (input) report(id, actionPaths.replaced, `after ${input} changed`, 'never, so it still has the old content')
    else if (replacedIn > 0 && !isExcused(id, replacedIn)) report(id, actionPaths.replaced, `in change ${replacedIn}`, 'never')
  }

  // A name that differs between the runs without faults is generated, so only the kind is compared.
  const keyOf = (id: string): string => (usual.every(({ done }) => done.some((one) => one.id === id)) ? id : id.replace(/[^/]*$/, '*'))
  for (const { id, path, change } of usual[0]?.done ?? []) {
    const changesOf = ({ done }: Actions): number[] =>
      done.filter((one) => one.path === path && keyOf(one.id) === keyOf(id)).map((one) => one.change)
    const own = changesOf(actions)
    const isSkipped =
      own.every((one) => one < change) && usual.map(changesOf).every((all) => all.includes(change) && all.length > own.length)
    if (isSkipped && !isExcused(keyOf(id), change)) report(keyOf(id), path, `in change ${change}`, 'never')
  }
  return [...found.values()]
}

/** The change, up to `stage`, in which this run replaced all pods with this id that date from the change `created`. 0 if it did not. */
function replacementOf(stages: readonly Stage[], stage: number, id: string, created: number): number {
  const changesAt = (at: number): number[] => (stages[at]?.actions?.pods ?? []).filter((pod) => pod.id === id).map(({ change }) => change)
  for (let at = created + 1; at <= stage; at++) if (changesAt(at - 1).includes(created) && Math.min(...changesAt(at)) === at) return at
  return 0
}
