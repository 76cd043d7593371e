/** Text that explains why a wait or a test failed. A part that cannot be read is reported in its place, so it never hides the failure. */

import { exactJson } from '../../api/codec/exact-json.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { Event, Pod } from '../../api/types/core-v1.js'
import { describeCrashes } from '../../base/crash-report.js'
import { messageOf } from '../../base/errors.js'
import { participants } from '../../client/barrier.js'
import { deployments, events, nodes, pods } from '../../client/resources.js'
import type { Supervisor } from '../../kernel/supervision/supervisor.js'
import { describeActors } from './actor-info.js'
import type { Connection } from './connection.js'
import type { ActorCrash } from './crashes.js'
import { isReady } from './is-ready.js'
import type { Unstructured } from './kinds.js'
import { listAll } from './list-watch.js'
import { readLog } from './pod-streams.js'

const linesMax = 20
const lineLengthMax = 1_000
const logsMax = 3
const timeoutMs = 3_000

type Lines = (signal: AbortSignal) => Promise<string[]>

/** A line is masked while it is whole. A client, a webhook or a container chooses part of it, so control characters are replaced. */
function shownLine({ secrets }: Connection, line: string): string {
  const masked = secrets.mask(line).replace(/[^\P{Cc}\t]+/gu, ' ')
  return masked.length > lineLengthMax ? `${masked.slice(0, lineLengthMax - 3)}...` : masked
}

async function sections(connection: Connection, parts: Readonly<Record<string, Lines>>): Promise<string> {
  const texts = Object.entries(parts).map(async ([title, read]) => {
    const lines = await connection.call('read this', { timeoutMs }, read).catch((error: unknown) => [messageOf(error)])
    const shown = [...(lines.length > linesMax ? [`(${lines.length - linesMax} more)`] : []), ...lines.slice(-linesMax)]
    return lines.length === 0 ? [] : [`${title}:`, ...shown.map((line) => `  ${shownLine(connection, line)}`)]
  })
  return (await Promise.all(texts)).flat().join('\n')
}

/** The object's status, the pods that it selects, and recent events of the object and of those named after it. */
export function describeObject(connection: Connection, { metadata, spec, status }: Unstructured): Promise<string> {
  const { name, namespace = '', deletionTimestamp, finalizers = [] } = metadata
  const labelSelector = Object.entries(spec?.selector?.matchLabels ?? {})
    .map((pair) => pair.join('='))
    .join(',')
  const isRelated = ({ involvedObject }: Event) => `${involvedObject.name}-`.startsWith(`${name}-`)
  return sections(connection, {
    'Deletion waits for finalizers': async () => (deletionTimestamp ? finalizers : []),
    Status: async () =>
      status ? Object.entries(status).flatMap(([field, value]) => [value].flat().map((one) => `${field}: ${exactJson(one)}`)) : ['none'],
    Pods: async (signal) =>
      labelSelector ? (await listAll(connection, pods, { namespace, labelSelector, signal })).items.map(podLine) : [],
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
  const { failureLines } = await import('./failure-lines.js')
  const text = await sections(connection, {
    'Actors with problems': async () =>
      (await describeActors(supervisor))
        .filter(({ state, lastExit = 'shutdown', problems }) => state !== 'running' || !lastExit.startsWith('shutdown') || problems)
        .map(({ name, state, restarts, lastExit = [], problems = [] }) =>
          [`${name} ${state}, ${restarts} restarts`, lastExit, problems].flat().join('; '),
        ),
    'Refused requests': quoted((signal) => failureLines(connection, servers, 'request', signal)),
    'Failed webhook calls': quoted((signal) => failureLines(connection, servers, 'webhook', signal)),
    'Nodes that are not ready': async (signal) =>
      (await listAll(connection, nodes, { signal })).items.filter((node) => !isReady(node)).map(({ metadata }) => metadata.name),
    Deployments: async (signal) =>
      (await listAll(connection, deployments, { signal })).items.map(
        ({ metadata, spec, status }) => `${metadata.namespace}/${metadata.name} ${status?.readyReplicas ?? 0}/${spec?.replicas} ready`,
      ),
    'Pods that are not ready': quoted(async (signal) => (await unready(signal)).map(podLine)),
    Logs: quoted(async (signal) => logLines(connection, await unready(signal), signal)),
    'Recent events': quoted(async (signal) => eventLines((await listAll(connection, events, { signal })).items)),
  })
  return (
    [secrets.mask(describeCrashes(crashes)), text].filter(Boolean).join('\n') ||
    'All actors, nodes and pods are healthy, and there are no events.'
  )
}

const unreadyContainers = ({ status }: Pod) =>
  [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].filter(({ ready }) => !ready)

function podLine(pod: Pod): string {
  const { metadata, status } = pod
  const unscheduled = status?.conditions?.find(({ type }) => type === 'PodScheduled')?.message
  const containers = unreadyContainers(pod).map(
    ({ name, state, restartCount }) => `${name}: ${exactJson(state ?? {})}, ${restartCount} restarts`,
  )
  return [`${metadata.namespace}/${metadata.name} ${status?.phase}`, status?.message, unscheduled, ...containers].filter(Boolean).join('; ')
}

async function logLines(connection: Connection, unready: readonly Pod[], signal: AbortSignal): Promise<string[]> {
  const started = unready.flatMap((pod) =>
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

function eventLines(items: Event[]): string[] {
  return items
    .sort((a, b) => Number(a.metadata.resourceVersion) - Number(b.metadata.resourceVersion))
    .map(({ type, reason, involvedObject: { kind, name }, message }) => `${type} ${reason} ${kind?.toLowerCase()}/${name}: ${message}`)
}
