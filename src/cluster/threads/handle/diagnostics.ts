/** Text that explains why a wait or a test failed. A part that cannot be read is reported in its place, so it never hides the failure. */

import { describeCrashes } from '../../../base/crash-report.js'
import { codeOf, messageOf } from '../../../base/errors.js'
import { grouped } from '../../../base/lists.js'
import { isRecord } from '../../../base/records.js'
import { answerLines, gistOf, type Once, replicaSuffix, statedOnce } from '../../../faults/verdicts/diagnostics/repeats.js'
import type { Supervisor } from '../../../kernel/supervision/supervisor.js'
import { exactJson } from '../../../kubernetes/api/codec/exact-json.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../../kubernetes/api/meta/owner-references.js'
import type { Event, Pod } from '../../../kubernetes/api/types/core-v1.js'
import { participants } from '../../../kubernetes/client/barrier.js'
import { deployments, events, nodes, pods } from '../../../kubernetes/client/resources.js'
import type { Explanation } from '../../../kubernetes/why/explanation.js'
import { withinLimit } from '../../../kubernetes/why/messages.js'
import { describeActors, describeExit, isUp } from './actor-info.js'
import { clientLines, readClients, unwatchedLines } from './client-lines.js'
import type { Connection } from './connection.js'
import type { ActorCrash } from './crashes.js'
import { failureLines } from './failure-lines.js'
import { isReady } from './is-ready.js'
import type { Unstructured } from './kinds.js'
import { listAll } from './list-watch.js'
import { readLog } from './pod-streams.js'
import { findSuspects } from './suspects.js'
import { why } from './why.js'

const linesMax = 20
const lineLengthMax = 1_000
const logsMax = 3
const answersMax = 20
const timeoutMs = 3_000

/** A line that quotes a message is a function, so that `once` can shorten the message if an earlier line has it. */
type Line = string | ((once: Once) => string)
type Lines = (signal: AbortSignal) => Promise<Line[]>

/** What `why` says about some objects, and lines that follow it, such as why it says nothing about others. */
interface Answers {
  readonly answers: readonly Explanation[]
  readonly remarks: readonly string[]
}

/** A line is masked while it is whole. A client, a webhook or a container chooses part of it, so control characters are replaced. */
function shownLine({ secrets }: Connection, line: string): string {
  return withinLimit(secrets.mask(line).replace(/[^\P{Cc}\t]+/gu, ' '), lineLengthMax)
}

/** The answers, and then the sections that have lines. */
async function report(connection: Connection, asked: Promise<Answers>, parts: Readonly<Record<string, Lines>>): Promise<string> {
  const reads = Object.entries(parts).map(async ([title, read]) => ({
    title,
    lines: await connection.call('read this', { timeoutMs }, read).catch((error: unknown): Line[] => [messageOf(error)]),
  }))
  const [given, sections] = await Promise.all([asked, Promise.all(reads)])
  // Masking comes before anything that could cut a value in two.
  const answers = connection.secrets.maskData(given.answers)
  const unmasked = statedOnce(answers)
  const once: Once = (message, about) => unmasked(connection.secrets.mask(message), about)
  const texts = sections.flatMap(({ title, lines }) => {
    const shown = [...(lines.length > linesMax ? [`(${lines.length - linesMax} more)`] : []), ...lines.slice(-linesMax)]
    return lines.length === 0
      ? []
      : [`${title}:`, ...shown.map((line) => `  ${shownLine(connection, typeof line === 'string' ? line : line(once))}`)]
  })
  return [...answerLines(answers), ...given.remarks, ...texts].join('\n')
}

/** The sections on what the test itself has put in place. `object` is what it waits for. */
function ofTest(connection: Connection, object?: Unstructured): Record<string, Lines> {
  return {
    'Active faults': async () => connection.components.describeFaults(),
    async 'Your clients'(signal) {
      const clients = await readClients(connection, signal)
      // A fault on requests must not hide the clients.
      const unwatched = object ? await unwatchedLines(connection, object, clients, signal).catch(() => []) : []
      return [...clientLines(clients), ...unwatched]
    },
  }
}

/** For a wait that has found no object. */
export const describeAbsence = (connection: Connection, note: string): Promise<string> =>
  report(connection, Promise.resolve({ answers: [], remarks: note ? [note] : [] }), ofTest(connection))

/** Asks about one of each group of pods that are in the same state. It never rejects. */
async function askWhy(connection: Connection, objects: readonly Unstructured[]): Promise<Answers> {
  const distinct = firstOfEach(objects, (one) => (one.kind === 'Pod' ? replicaKey(one as Pod) : String(one.metadata.uid)))
  const results = await Promise.allSettled(distinct.slice(0, answersMax).map((one) => why(connection, one, { timeoutMs })))
  const failure = results.find((one) => one.status === 'rejected' && codeOf(one.reason) !== 'NotFound')
  return {
    answers: results.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : [])),
    remarks: [
      ...(failure?.status === 'rejected' ? [shownLine(connection, messageOf(failure.reason))] : []),
      ...(distinct.length > answersMax ? [`(${distinct.length - answersMax} more objects were not examined)`] : []),
    ],
  }
}

/** The answers that show a problem anywhere in the cluster. */
async function askAboutCluster(connection: Connection): Promise<Answers> {
  const { unfinished, quiet } = await connection.call('find what is stuck', { timeoutMs }, (signal) => findSuspects(connection, signal))
  const [waits, links] = await Promise.all([askWhy(connection, unfinished), askWhy(connection, quiet)])
  return {
    answers: [...waits.answers.filter(({ blockers }) => blockers), ...links.answers.filter(({ stuck }) => stuck)].sort(
      (a, b) => Number(b.stuck ?? false) - Number(a.stuck ?? false),
    ),
    remarks: [...waits.remarks, ...links.remarks],
  }
}

/**
 * What `why` says about the objects, followed by `note`. Then the first one's status, the pods that it selects, and recent events of it
 * and of the objects named after it.
 */
export function describeObjects(
  connection: Connection,
  objects: readonly [Unstructured, ...Unstructured[]],
  note: string,
): Promise<string> {
  const [{ metadata, spec, status }] = objects
  const { name, namespace = '', deletionTimestamp, finalizers = [] } = metadata
  const labelSelector = Object.entries(spec?.selector?.matchLabels ?? {})
    .map((pair) => pair.join('='))
    .join(',')
  const isRelated = ({ involvedObject }: Event) => `${involvedObject.name}-`.startsWith(`${name}-`)
  const asked = askWhy(connection, objects)
  const isUnexplained = async (): Promise<boolean> => !(await asked).answers[0]?.blockers
  const noted = asked.then(({ answers, remarks }) => ({ answers, remarks: note ? [...remarks, note] : remarks }))
  return report(connection, noted, {
    ...ofTest(connection, objects[0]),
    'Deletion waits for finalizers': async () => (deletionTimestamp && (await isUnexplained()) ? finalizers : []),
    Status: async () => (status ? statusLines(status, name) : ['none']),
    Pods: async (signal) => (labelSelector ? podLines((await listAll(connection, pods, { namespace, labelSelector, signal })).items) : []),
    'Recent events': async (signal) => eventLines((await listAll(connection, events, { namespace, signal })).items.filter(isRelated)),
  })
}

/** `readSecrets` resolves when `connection.secrets` is up to date. */
export async function describeCluster(
  connection: Connection,
  supervisor: Supervisor,
  crashes: readonly ActorCrash[],
  readSecrets: (timeoutMs: number) => Promise<void>,
): Promise<string> {
  const { secrets } = connection
  const unready = async (signal: AbortSignal): Promise<Pod[]> => {
    const found = (await listAll(connection, pods, { signal })).items.filter((pod) => !isReady(pod) && pod.status?.phase !== 'Succeeded')
    for (const pod of found) secrets.names.learn({ ...pod, kind: 'Pod' } as KubeObject)
    return found
  }
  // It gives up before a section does, so that its own error is shown.
  const secretsRead = readSecrets(timeoutMs - 200).then(() => undefined, messageOf)
  /** For text that the cluster's users wrote, which is withheld if the values to mask in it are not all known. */
  const quoted =
    (read: Lines): Lines =>
    async (signal) => {
      const lines = await read(signal)
      const problem = lines.length > 0 && (await secretsRead)
      return problem ? [`Not shown, because it could quote a Secret. ${problem}`] : lines
    }
  const servers = participants(supervisor, (role) => role === 'apiserver').map(({ spec }) => spec.start.name)
  const asked = askAboutCluster(connection).then(
    async (found): Promise<Answers> => (found.answers.length > 0 && (await secretsRead) ? { answers: [], remarks: [] } : found),
    (error: unknown): Answers => ({ answers: [], remarks: [shownLine(connection, messageOf(error))] }),
  )
  const text = await report(connection, asked, {
    ...ofTest(connection),
    'Actors with problems': () => actorLines(supervisor),
    'Refused requests': quoted((signal) => failureLines(connection, servers, 'request', signal)),
    'Failed webhook calls': quoted((signal) => failureLines(connection, servers, 'webhook', signal)),
    'Nodes that are not ready': async (signal) =>
      (await listAll(connection, nodes, { signal })).items.filter((node) => !isReady(node)).map(({ metadata }) => metadata.name),
    Deployments: async (signal) =>
      (await listAll(connection, deployments, { signal })).items.map(
        ({ metadata, spec, status }) => `${metadata.namespace}/${metadata.name} ${status?.readyReplicas ?? 0}/${spec?.replicas} ready`,
      ),
    'Pods that are not ready': quoted(async (signal) => podLines(await unready(signal))),
    Logs: quoted(async (signal) => logLines(connection, await unready(signal), signal)),
    'Recent events': quoted(async (signal) => eventLines((await listAll(connection, events, { signal })).items)),
  })
  return (
    [secrets.mask(describeCrashes(crashes)), text].filter(Boolean).join('\n') ||
    'All actors, nodes and pods are healthy, and there are no events.'
  )
}

/** Leaves out the kills and restarts that a reset has dismissed. */
async function actorLines(supervisor: Supervisor): Promise<string[]> {
  const recent = new Map(supervisor.workers().map((worker) => [worker.spec.start.name, worker.recent]))
  return (await describeActors(supervisor)).flatMap(({ name, state, problems = [] }) => {
    const { restarts = 0, lastExit } = recent.get(name) ?? {}
    const hasFailed = lastExit !== undefined && lastExit.type !== 'shutdown'
    if (isUp(state) && !hasFailed && problems.length === 0) return []
    return [`${name} ${state}, ${restarts} restarts`, ...(lastExit ? [describeExit(lastExit)] : []), ...problems].join('; ')
  })
}

const unreadyContainers = ({ status }: Pod) =>
  [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].filter(({ ready }) => !ready)

const firstOfEach = <T>(items: readonly T[], keyOf: (item: T) => string): T[] =>
  [...grouped(items, keyOf).values()].flatMap((all) => all.slice(0, 1))

/** A copy of a status in which `change` has rewritten each `message`. */
function withMessages(value: unknown, change: (message: string) => string): unknown {
  if (Array.isArray(value)) return value.map((one) => withMessages(one, change))
  if (!isRecord(value) || typeof value['toJSON'] === 'function') return value
  const changed = (key: string, one: unknown): unknown =>
    key === 'message' && typeof one === 'string' ? change(one) : withMessages(one, change)
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, changed(key, one)]))
}

const statusLines = (status: object, name: string): Line[] =>
  Object.entries(status).flatMap(([field, value]) =>
    [value].flat().map((one) => (once: Once) => `${field}: ${exactJson(withMessages(one, (message) => once(message, name)))}`),
  )

const unscheduledOf = ({ status }: Pod): string | undefined => status?.conditions?.find(({ type }) => type === 'PodScheduled')?.message

/** Equal for pods that are in the same state for the same reason. */
function stateKey(pod: Pod): string {
  const { metadata, status } = pod
  const containers = unreadyContainers(pod).map(({ name, state: { waiting, terminated } = {} }) => [
    name,
    (waiting ?? terminated)?.reason,
    terminated?.exitCode,
    gistOf((waiting ?? terminated)?.message ?? '', metadata.name),
  ])
  const message = gistOf(`${status?.message} ${unscheduledOf(pod)}`, metadata.name)
  return exactJson([metadata.namespace, status?.phase, Boolean(metadata.deletionTimestamp), message, containers])
}

/** Like stateKey(), but equal only for pods of one controller, since others may run another program. */
const replicaKey = (pod: Pod): string => `${controllerOf(pod)?.uid ?? pod.metadata.uid} ${stateKey(pod)}`

const andMore = (count: number): string => (count > 1 ? ` and ${count - 1} more` : '')

function podLines(all: readonly Pod[]): Line[] {
  return [...grouped(all, replicaKey).values()].map((same) => (once) => {
    const pod = same[0] as Pod
    const { metadata, status } = pod
    const say = (message: string): string => once(message, metadata.name)
    const messages = [status?.message, unscheduledOf(pod)].flatMap((message) => (message ? say(message) : []))
    const containers = unreadyContainers(pod).map(
      ({ name, state, restartCount }) => `${name}: ${exactJson(withMessages(state ?? {}, say))}, ${restartCount} restarts`,
    )
    return [`${metadata.namespace}/${metadata.name}${andMore(same.length)} ${status?.phase}`, ...messages, ...containers].join('; ')
  })
}

async function logLines(connection: Connection, unready: readonly Pod[], signal: AbortSignal): Promise<string[]> {
  const started = firstOfEach(unready, replicaKey).flatMap((pod) =>
    unreadyContainers(pod).flatMap(({ name, state, lastState }) =>
      state?.waiting && !lastState?.terminated ? [] : [{ pod, container: name }],
    ),
  )
  const logs = started.slice(0, logsMax).map(async ({ pod, container }) => {
    const text = await readLog(connection, pod, { container, tailLines: Math.floor(linesMax / logsMax) }, signal).catch(messageOf)
    return text
      .split('\n')
      .filter(Boolean)
      .map((line) => `${pod.metadata.name}/${container}: ${line}`)
  })
  return (await Promise.all(logs)).flat()
}

/** Events with the same message share a line, which shows the latest. So do those about the same routine step in the life of replicas. */
function eventLines(items: readonly Event[]): Line[] {
  const keyOf = ({ type, reason, involvedObject: { kind, name }, message = '' }: Event): string => {
    const isRoutine = type === 'Normal' && (kind === 'Pod' || reason === 'SuccessfulCreate' || reason === 'SuccessfulDelete')
    return `${type} ${reason} ${kind} ${isRoutine ? name?.replace(replicaSuffix, '') : gistOf(message, name)}`
  }
  const latestFirst = items.toSorted((a, b) => Number(b.metadata.resourceVersion) - Number(a.metadata.resourceVersion))
  const groups = [...grouped(latestFirst, keyOf).values()].reverse()
  // A long section loses its first lines, so warnings are moved to the end.
  if (groups.length > linesMax) groups.sort((a, b) => Number(a[0]?.type !== 'Normal') - Number(b[0]?.type !== 'Normal'))
  return groups.map((same) => (once) => {
    const { type, reason, involvedObject, message = '' } = same[0] as Event
    const { kind, name } = involvedObject
    const objects = new Set(same.map((one) => `${one.involvedObject.namespace}/${one.involvedObject.name}`))
    return `${type} ${reason} ${kind?.toLowerCase()}/${name}${andMore(objects.size)}: ${type === 'Normal' ? message : once(message, name)}`
  })
}
