/** What is compared of a pod: its status and events, without the values that differ between two runs on upstream's kubelet. */
import type { ContainerStatus, Event, Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import { differences } from '../../kubernetes/apiserver/golden/judge.js'
import type { Loose } from '../../kubernetes/apiserver/golden/replay.js'
import type { PodRun } from './pod-run.js'

export interface Snapshot {
  readonly pod: Loose
  /** The time at which each event first occurred. */
  readonly events: Readonly<Record<string, string>>
  /** By event type, the time at which the recorder began to combine events, or to drop them after a burst of 25. */
  readonly limitedAt: Readonly<Record<string, string>>
}

const chosenValues: readonly [RegExp, string][] = [
  [/\d{4}-\d\d-\d\dT[\d:]{8}Z/g, 'TIME'],
  [/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'UID'],
  [/(?<!sha256:)\b[0-9a-f]{64}\b/g, 'ID'],
  [/\b(10\.\d+\.\d+\.\d+|192\.0\.2\.\d\d|1(27|72)\.\d+\.\d+\.\d+)\b/g, 'ADDRESS'],
  [/run-\d{5}/g, 'NAMESPACE'],
  [/(kube-api-access-)\w{5}/g, '$1'],
  [/unmounted volumes=\[[^\]]*\], unattached volumes=\[[^\]]*\]/g, 'VOLUMES'],
  [/ in [\dms.]+ \([\dms.]+ including waiting\)/g, ''],
]

/** A probe that meets a container while it exits. The probes that are meant to fail use port 81 or print a message. */
const racingProbe =
  /probe failed: $|ADDRESS:808\d.*(refused|reset|EOF|timeout|exceeded|no route)|probe (errored|failed)(?!.*(missing|Atoi)).*(exec|container|task)/i

/** Upstream's mount meets a cache that is not filled yet, or that the pod's deletion has just closed. */
export const racingCache = /failed to sync (configmap|secret) cache|object \S+ not registered/

const normalize = (value: unknown): Loose =>
  JSON.parse(chosenValues.reduce((text, [pattern, name]) => text.replace(pattern, name), JSON.stringify(value)))

export const statusesOf = ({ status }: Pod): ContainerStatus[] => [
  ...(status.initContainerStatuses ?? []),
  ...(status.containerStatuses ?? []),
  ...(status.ephemeralContainerStatuses ?? []),
]

export function snapshotOf({ observed: { pod, events, wasReady }, draft }: PodRun, isSimulated: boolean): Snapshot {
  const { conditions = [], initContainerStatuses, containerStatuses, ephemeralContainerStatuses, ...rest } = pod.status
  const own = [...events.values()].filter(({ source }) => source?.component === 'kubelet')
  const lines = own
    .sort((a, b) => b.firstTimestamp.localeCompare(a.firstTimestamp))
    .filter(({ message }) => !isCombined(message) && !racingProbe.test(normalize(message)) && !racingCache.test(message))
    .map((event) => [normalize(lineOf(event, isSimulated)), event.firstTimestamp])
    .filter(([line]) => line && !(draft.canEndAtOnce && line.startsWith('Warning Unhealthy spec.initContainers')))
  return {
    pod: normalize({
      ...rest,
      deletionGracePeriodSeconds: pod.metadata.deletionGracePeriodSeconds,
      wasReady: draft.isShortLived ? undefined : wasReady,
      conditions: Object.fromEntries(conditions.map(({ type, ...condition }) => [type, condition])),
      order: [conditions.map(({ type }) => type), statusesOf(pod).map(({ name }) => name)].map(String),
      containers: Object.fromEntries(statusesOf(pod).map((status) => [status.name, containerOf(status, isSimulated)])),
    }),
    events: Object.fromEntries(lines),
    limitedAt: Object.fromEntries(['Normal', 'Warning'].map((type) => [type, limitTime(own.filter((event) => event.type === type))])),
  }
}

/** Such an event stands for the later ones of all containers. */
const isCombined = (message: string): boolean => message.startsWith('(combined from similar events)')

function limitTime(events: readonly Event[]): string | undefined {
  const combined = events.findLast(({ message }) => isCombined(message))
  if (combined) return combined.firstTimestamp
  if (events.reduce((sum, { count }) => sum + count, 0) < 25) return undefined
  return events
    .map(({ lastTimestamp }) => lastTimestamp)
    .sort()
    .at(-1)
}

function lineOf({ type, reason, message, involvedObject }: Event, isSimulated: boolean): string {
  // Whether an image is present depends on the other sequences, and a simulated node has every image.
  const isPull = /^Pull(ing|ed)$/.test(reason) && (isSimulated || message.includes('/pulled:'))
  return isPull ? '' : `${type} ${reason} ${involvedObject.fieldPath ?? 'pod'}: ${isSimulated ? withoutRuntime(message) : message}`
}

/** Cuts off the part of a message that is the runtime's own. */
const withoutRuntime = (message: string): string => message.replace(/(rpc error|failed to pull and unpack|\. If a simulated program).*/, '')

function containerOf(status: ContainerStatus, isSimulated: boolean): Loose {
  const copy: Loose = structuredClone(status)
  const { waiting } = copy.state
  // Upstream reports the cause of a wait only at its next sync of the pod, which may come after the wait.
  if (/^(CrashLoopBackOff|RunContainerError|PostStartHookError)$/.test(waiting?.reason) && copy.lastState.terminated)
    copy.state = copy.lastState
  if ((copy.state.terminated && copy.restartCount > 0) || copy.state === copy.lastState) copy.lastState = {}
  if (/^(ErrImagePull|ImagePullBackOff)$/.test(waiting?.reason))
    copy.state = {
      waiting: { reason: 'ErrImagePull', message: waiting.message.replace(/^Back-off pulling image "\S+": ErrImagePull: /, '') },
    }
  if (!isSimulated) return copy
  if (copy.state.waiting?.message) copy.state.waiting.message = withoutRuntime(copy.state.waiting.message)
  return JSON.parse(
    JSON.stringify(copy, (key, value) =>
      /^(containerID|imageID)$/.test(key)
        ? Boolean(value)
        : key === 'message'
          ? value.replace(/^\w+ of app started\n/, '') || undefined
          : value,
    ),
  )
}

/** Each line is `upstream's value → Troupe's`. */
export function differencesOf(upstream: Snapshot, troupe: Snapshot): string[] {
  const lacking = (one: Snapshot, other: Snapshot) =>
    Object.keys(other.events)
      .filter((line) => !one.events[line] && !(other.events[line] >= one.limitedAt[line.split(' ')[0]]))
      .sort()
  return [
    ...differences(upstream.pod, troupe.pod).map(({ text }) => text),
    ...lacking(troupe, upstream).map((line) => `event: ${JSON.stringify(line)} → none`),
    ...lacking(upstream, troupe).map((line) => `event: none → ${JSON.stringify(line)}`),
  ]
}
