/** What is compared: a sequence's objects, their field managers and their events, without what differs between two runs of upstream. */
import type { Loose } from '../../kubernetes/apiserver/golden/replay.js'
import { namespacePattern } from './plane.js'
import type { Space } from './space.js'

const chosenValues: readonly (readonly [RegExp, string])[] = [
  [namespacePattern, '{ns}'],
  [/\d{4}-\d\d-\d\dT[\d:.]+Z|\w{3}, \d\d \w{3} \d{4} [\d:]{8} \+0000/g, 'TIME'],
  [/[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g, 'UID'],
  [/\b10\.96\.\d+\.\d+/g, 'CLUSTER-IP'],
  [/\b10\.244\.[\d.]+(?=\/26)/g, 'POD-RANGE'],
  [/csi-[\da-f]{64}/g, 'ATTACHMENT'],
  // The hash of a ReplicaSet that was refused, and the end of a generated name.
  [/\ba-[4-9bcdf]{7,10}\b/g, 'a-HASH'],
  [/-[bcdfghjklmnpqrstvwxz24-9]{5}\b/g, '-*'],
  [/Chose \\"\w\\" arbitrarily/g, 'Chose one arbitrarily'],
  [/waiting for pods q,p /g, 'waiting for pods p,q '],
  // The scheduler also counts the nodes of other sequences.
  [/0\/\d+ nodes are available|\d+ (?=node\(s\) didn't satisfy plugin|Preemption is not helpful)/g, 'N '],
]

/** Their order is that of a Go map, or of the writes of several controllers. */
const unorderedLists = ['endpoints', 'addresses', 'notReadyAddresses', 'subsets', 'ports', 'taints']
const droppedKeys = [
  'resourceVersion',
  'endpoints.kubernetes.io/last-change-trigger-time',
  'f:endpoints.kubernetes.io/last-change-trigger-time',
]
const opaqueKeys = ['ca.crt', 'token', 'certificate', 'nodePort']
/** Events about a write that lost a race, which a controller then repeats. */
const lostRace = /has been modified|already exists|cache is out of date|not found$|Precondition failed/
/** Upstream records the first two when its caches of Jobs and CronJobs disagree, and the last when its cache lacks a node's new range. */
const staleCacheReasons = ['MissingJob', 'UnexpectedJob', 'CIDRAssignmentFailed']
/** Upstream's scheduler records these when one of its caches is behind another. */
const staleScheduler = /^skip schedule deleting pod|could not find v1.PersistentVolumeClaim/
const eventBurst = 25

const byText = ([a]: [string, unknown], [b]: [string, unknown]): number => (a < b ? -1 : Number(a > b))
export const sorted = <T>(list: readonly T[], keyOf: (one: T) => unknown = (one) => one): T[] =>
  list
    .map((one): [string, T] => [JSON.stringify(keyOf(one)), one])
    .sort(byText)
    .map(([, one]) => one)

export function mask(space: Space, value: unknown): Loose {
  let text = JSON.stringify(value).replaceAll(`${space.network}.`, '{net}.')
  for (const [i, hash] of [...space.hashes].entries()) text = text.replaceAll(hash, `HASH${i + 1}`)
  for (const [pattern, name] of chosenValues) text = text.replace(pattern, name)
  return JSON.parse(text, (key, one) => {
    if (droppedKeys.includes(key) || (key === 'f:annotations' && Object.keys(one).join() === '.')) return undefined
    if (key === 'namespace' && one === btoa(space.namespace)) return '{ns}'
    if (opaqueKeys.includes(key)) return 'SET'
    // The scheduler sorts its reasons by their text, which begins with a count.
    if (typeof one === 'string' && one.startsWith('N : '))
      return one.replace(/(?<=N : )[^.]*(?=\.)/g, (all) => all.split(', ').sort().join(', '))
    if (Array.isArray(one)) return unorderedLists.includes(key) ? sorted(one) : one
    return one?.constructor === Object ? Object.fromEntries(Object.entries(one).sort(byText)) : one
  })
}

export function comparable(space: Space, { metadata: { managedFields: _, ...metadata }, ...rest }: Loose): Loose {
  const object = mask(space, { ...rest, metadata })
  const { kind, status } = object
  // A controller writes these objects as often as its timing makes it, so only the lag of the status counts.
  if (kind === 'ReplicaSet' || kind === 'EndpointSlice') {
    if (status) status.observedGeneration = metadata.generation - (status.observedGeneration ?? 0)
    delete object.metadata.generation
  }
  if (Object.keys(object.metadata.annotations ?? {}).length === 0) delete object.metadata.annotations
  // Only a Job's conditions have an order that clients rely on.
  if (status?.conditions && kind !== 'Job')
    status.conditions = Object.fromEntries(status.conditions.map((one) => [one.type, one]).sort(byText))
  return object
}

/** By kind and name. Objects with a generated name share an entry. */
function grouped(space: Space, describe: (object: Loose) => unknown): Record<string, unknown> {
  const groups: Record<string, unknown[]> = {}
  for (const object of space.all()) (groups[mask(space, `${object.kind}/${object.metadata.name}`)] ??= []).push(describe(object))
  return Object.fromEntries(
    Object.entries(groups).map(([name, all]) => [name, name.includes('*') ? { count: all.length, ...sorted(all) } : all[0]]),
  )
}

export const objectsOf = (space: Space): Record<string, unknown> => grouped(space, (object) => comparable(space, object))

/** The fields that each manager owns. */
export const managersOf = (space: Space): Record<string, unknown> =>
  grouped(space, ({ metadata: { managedFields = [] } }) => {
    const entries = managedFields.map(({ manager, operation, subresource, fieldsV1 }) => [
      [manager, operation, subresource].filter(Boolean).join(':'),
      fieldsV1,
    ])
    return mask(space, Object.fromEntries(entries))
  })

const sourceOf = (space: Space, { involvedObject: { kind, name }, type }: Loose): string => mask(space, `${kind}/${name} ${type}`)

/** A controller drops an object's events of one type after a burst. Which ones get through depends on how often it has retried. */
function throttledIn(space: Space): string[] {
  const counts = new Map<string, number>()
  for (const event of space.events) counts.set(sourceOf(space, event), (counts.get(sourceOf(space, event)) ?? 0) + 1)
  return [...counts].flatMap(([source, count]) => (count >= eventBurst ? source : []))
}

/** Each distinct event, with its source and which of the fields of the two Event APIs it has. Counts depend on timing. */
export function eventsOf(space: Space, bothSides: readonly Space[]): Record<string, unknown> {
  const throttled = new Set(bothSides.flatMap(throttledIn))
  const events = space.events.flatMap((event) => {
    const { involvedObject, type, reason, message = '', source, reportingComponent, action, related } = event
    if (throttled.has(sourceOf(space, event))) return []
    if (lostRace.test(message) && type === 'Warning' && /^Failed(Create|Delete|To|Update|Rescale)/.test(reason)) return []
    if (staleCacheReasons.includes(reason) || staleScheduler.test(message)) return []
    // Upstream's periodic pass can fall into the moment before a pod is scheduled.
    if (reason === 'WaitForPodScheduled' && space.all('Pod').every(({ spec }) => spec.nodeName)) return []
    // Whether similar events are combined depends on how often a controller retries.
    const combined = '(combined from similar events): '
    const reporter = message.startsWith(combined) ? source.component : reportingComponent
    const title = `${involvedObject.kind}/${involvedObject.name} ${type} ${reason} (${message.replace(combined, '')})`
    const times = ['eventTime', 'firstTimestamp', 'lastTimestamp'].filter((field) => event[field]).join()
    const shape = {
      source: source?.component,
      reporter,
      action,
      related: related?.kind,
      times,
      apiVersion: involvedObject.apiVersion,
    }
    return [
      [
        `event ${mask(
          space,
          title.replace(/\(0\/\d+ .*/s, (text) => `(${mask(space, text.slice(1))}`),
        )}`,
        Object.values(shape).join(' '),
      ],
    ]
  })
  return Object.fromEntries(events)
}
