/** Lists a cluster through its API, and compares two listings. It shares no code with reset(). */
import { isDeepStrictEqual } from 'node:util'

/** Every object of every listable resource but the metrics add-on's readings, by a key such as 'apps/v1 Deployment default/web'. */
export async function listEverything({ client }) {
  const resources = (await client.apiResources()).filter(
    ({ apiVersion, verbs }) => verbs.includes('list') && !apiVersion.startsWith('metrics.k8s.io/'),
  )
  const lists = resources.map(async ({ apiVersion, kind, name }) => {
    const { items } = await client.raw(`/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/${name}`)
    return items.map((item) => [`${apiVersion} ${kind} ${nameOf(item.metadata)}`, { ...item, kind }])
  })
  return new Map((await Promise.all(lists)).flat().filter(([, object]) => !isSystemLease(object)))
}

export const nameOf = ({ namespace, name }) => (namespace ? `${namespace}/${name}` : name)
const isSystemLease = ({ kind, metadata }) => kind === 'Lease' && ['kube-node-lease', 'kube-system'].includes(metadata.namespace)
const isObject = (value) => typeof value === 'object' && value !== null

/** One line for each field that differs, with its path and both values. */
export function fieldDifferences(expected, actual, path = '') {
  if (isDeepStrictEqual(expected, actual)) return []
  if (isObject(expected) && isObject(actual))
    return Object.keys({ ...expected, ...actual }).flatMap((key) => fieldDifferences(expected[key], actual[key], `${path}.${key}`))
  const show = (value) => JSON.stringify(value)?.slice(0, 120) ?? 'absent'
  return [`${path}: ${show(expected)} -> ${show(actual)}`]
}

/** Replaces the values of the named fields, at any depth. A field that disappears is still a difference. */
const mask = (value, names) => JSON.parse(JSON.stringify(value), (key, field) => (names.includes(key) ? '*' : field))
const fieldsOfOneRun = ['startTime', 'startedAt', 'finishedAt', 'lastTransitionTime', 'podIP', 'podIPs', 'containerID']

/** A reset keeps the restart counts of actors, which the system add-on's pods show. */
const fieldsOfActorRuns = ['restartCount', 'lastState', 'containerID', 'startedAt', 'lastTransitionTime']
const showsActor = ({ kind, spec }) => kind === 'Pod' && spec?.containers[0].image.startsWith('troupe.local/actors/')

/** The arrays in which an Endpoints or EndpointSlice lists pods. */
const endpointLists = ({ endpoints, subsets }) =>
  [endpoints, ...(subsets ?? []).flatMap((one) => [one.addresses, one.notReadyAddresses])].filter(Boolean)

function normalizeEndpoints(object, pods) {
  for (const list of endpointLists(object)) {
    const podOf = ({ targetRef }) => targetRef && pods.get(nameOf(targetRef))
    if (!list.some(podOf)) continue
    for (const entry of list.filter(podOf)) {
      // Only the pod's current address and UID are masked, so a stale one is a difference.
      const { metadata, status } = podOf(entry)
      if (entry.targetRef.uid === metadata.uid) entry.targetRef.uid = 'current'
      if (entry.ip === status.podIP) entry.ip = 'current'
      if (isDeepStrictEqual(entry.addresses, [status.podIP])) entry.addresses = ['current']
    }
    list.sort((a, b) => a.targetRef.name.localeCompare(b.targetRef.name))
    const { managedFields: _fields, generation: _generation, annotations, ...metadata } = object.metadata
    object.metadata = { ...metadata, annotations: { ...annotations, 'endpoints.kubernetes.io/last-change-trigger-time': '*' } }
  }
}

/** A copy without what a reset may change. `pods` has the disturbed and replaced pods of the same listing, by namespace/name. */
function normalize(original, pods, disturbed) {
  const object = structuredClone(original)
  const { kind, metadata } = object
  const mayHaveRunAgain = kind === 'Pod' && pods.has(nameOf(metadata))
  delete metadata.resourceVersion
  if (showsActor(object))
    return { ...object, metadata: { ...metadata, managedFields: '*' }, status: mask(object.status, fieldsOfActorRuns) }
  if (mayHaveRunAgain || ['Lease', 'Node', 'HorizontalPodAutoscaler'].includes(kind)) delete metadata.managedFields
  if (mayHaveRunAgain && disturbed.includes(nameOf(metadata)))
    return { ...object, metadata: { ...metadata, uid: '*' }, status: mask(object.status, fieldsOfOneRun) }
  if (kind === 'Lease') delete object.spec.renewTime
  if (kind === 'Node') object.status = mask({ ...object.status, images: undefined }, ['lastHeartbeatTime'])
  if (kind === 'HorizontalPodAutoscaler') delete object.status
  if (isEndpoints(object)) normalizeEndpoints(object, pods)
  for (const reference of [object.involvedObject, object.regarding, ...(metadata.ownerReferences ?? [])])
    if (reference?.kind === 'Pod' && pods.has(nameOf({ ...metadata, ...reference }))) reference.uid = '*'
  return object
}

const isEndpoints = ({ kind }) => kind === 'Endpoints' || kind === 'EndpointSlice'

function summarize(object) {
  if (object.kind === 'Event') return `${object.reason}: ${object.message ?? object.note}`
  return `written by ${object.metadata.managedFields?.map(({ manager }) => manager).join(', ') ?? 'an unknown manager'}`
}

/**
 * The objects that differ, as `{ key, fields }`. `disturbed` has the namespace/name of each pod that may have run again. The pods in
 * `replaced` ran again earlier: their UID and status must stay, but managedFields and references may return to the checkpoint's.
 */
export function differences(expected, actual, disturbed = [], replaced = []) {
  const [podsBefore, podsAfter] = [expected, actual].map(
    (listing) => new Map([...disturbed, ...replaced].map((name) => [name, listing.get(`v1 Pod ${name}`)]).filter(([, pod]) => pod)),
  )
  const compare = (before, after) => {
    if (!before) return [`extra (${summarize(after)})`]
    if (!after) return [`missing (${summarize(before)})`]
    // Unchanged endpoints are wrong if their pod has changed.
    if (!isEndpoints(before) && isDeepStrictEqual(before, after)) return []
    return fieldDifferences(normalize(before, podsBefore, disturbed), normalize(after, podsAfter, disturbed))
  }
  return [...new Set([...expected.keys(), ...actual.keys()])]
    .map((key) => ({ key, fields: compare(expected.get(key), actual.get(key)) }))
    .filter(({ fields }) => fields.length > 0)
}
