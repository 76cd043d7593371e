/** Why a container does not start, or does not keep running. */
import type { Deployment } from '../../api/types/apps-v1.js'
import type { ContainerStatus, Event, Pod } from '../../api/types/core-v1.js'
import type { ObjectName } from '../explanation.js'
import {
  core,
  eventsOf,
  type Finding,
  type Inquiry,
  isOverdue,
  isReady,
  missing,
  named,
  type Rule,
  selectedPods,
  waitingFor,
  withDetail,
} from './inquiry.js'

/** A kubelet resets a container's crash backoff after the container has run for this long. */
const backoffResetMs = 10 * 60_000
/** No more pods of a workload are examined once this many restarted containers have been found. */
const restartsMax = 5

export const statusesOf = ({ status }: Pod): ContainerStatus[] => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
]

export async function failingContainer(inquiry: Inquiry, pod: Pod, status: ContainerStatus, object: ObjectName): Promise<Finding[]> {
  const { name, image, state, restartCount } = status
  const { reason = '', message } = state?.waiting ?? {}
  const isRestarted =
    state?.terminated?.exitCode || (pod.spec?.restartPolicy === 'Always' && pod.status?.containerStatuses?.includes(status))
  if (reason === 'CrashLoopBackOff' || (state?.terminated && isRestarted && restartCount > 0)) {
    const text = `has container ${name} in CrashLoopBackOff: ${await lastExit(inquiry, pod, status)}`
    return [{ object, reason: 'CrashLoopBackOff', message: text, stuck: true }]
  }
  if (!/Err|BackOff|Invalid/.test(reason)) return []
  const blockers = await sourceInError(inquiry, message, object)
  const origin = reason.includes('Image') ? ` from image ${image}` : ''
  const text = `cannot start container ${name}${origin} (${reason})`
  return blockers ? [{ object, reason, message: withDetail(text, message), stuck: true, blockers }] : []
}

/**
 * Returns a finding for the ConfigMap or Secret that a kubelet's error reports as missing. The list is empty if the error names neither, or
 * if the user may not read the object. The result is undefined if the object exists by now, which means that the error is outdated.
 */
export async function sourceInError(
  inquiry: Inquiry,
  error: string | undefined,
  { namespace }: ObjectName,
): Promise<Finding[] | undefined> {
  const [, type, name] = /\b(configmap|secret) "([^"/]+)" not found/.exec(error ?? '') ?? []
  if (!name) return []
  const source = { ...core(type === 'secret' ? 'Secret' : 'ConfigMap'), namespace, name }
  const found = await inquiry.get(source)
  return found === 'absent' ? [missing(source)] : found === 'forbidden' ? [] : undefined
}

export function exitText({ state, lastState }: ContainerStatus): string {
  const exit = state?.terminated ?? lastState?.terminated
  return exit ? withDetail(`exited with code ${exit.exitCode} (${exit.reason})`, exit.message) : 'exited'
}

export const containerEvents = async (inquiry: Inquiry, pod: Pod, { name }: ContainerStatus): Promise<Event[]> =>
  (await eventsOf(inquiry, pod)).filter(({ involvedObject }) => involvedObject.fieldPath?.endsWith(`{${name}}`))

/** Returns text that names the field, path and port of the probe behind an Unhealthy event. The kubelet's message lacks the field. */
export function probeOf(pod: Pod, container: string, { message = '' }: Event): string {
  const type = (['startupProbe', 'livenessProbe', 'readinessProbe'] as const).find((one) =>
    message.toLowerCase().startsWith(one.replace('Probe', ' probe')),
  )
  for (const list of ['initContainers', 'containers'] as const) {
    const index = pod.spec?.[list]?.findIndex(({ name }) => name === container) ?? -1
    const probe = type && pod.spec?.[list]?.[index]?.[type]
    if (!probe) continue
    const { httpGet, tcpSocket, grpc } = probe
    const handler = httpGet ? 'httpGet' : tcpSocket ? 'tcpSocket' : grpc ? 'grpc' : 'exec.command'
    const port = (httpGet ?? tcpSocket ?? grpc)?.port
    return ` (see spec.${list}[${index}].${type}.${handler}${port ? `, with ${httpGet ? `path ${httpGet.path} and ` : ''}port ${port}` : ''})`
  }
  return ''
}

/** Describes the container's last exit. An exit code does not show whether the kubelet killed the container, so Events are read too. */
async function lastExit(inquiry: Inquiry, pod: Pod, status: ContainerStatus): Promise<string> {
  const exit = status.state?.terminated ?? status.lastState?.terminated
  const events = await containerEvents(inquiry, pod, status)
  const kill = events.findLast(({ reason }) => reason === 'Killing')
  if (kill && !isOverdue(inquiry, kill.lastTimestamp, backoffResetMs) && exit?.reason !== 'OOMKilled') {
    const failure = events.findLast(
      ({ reason, message }) => reason === 'FailedPostStartHook' || (reason === 'Unhealthy' && !message?.startsWith('Readiness')),
    )
    if (failure) return `it ${exitText(status)}. The kubelet has killed it: ${failure.message}${probeOf(pod, status.name, failure)}`
  }
  return `it ${exitText(status)}${exit?.exitCode === 0 ? ', and its restartPolicy restarts even a command that succeeds' : ''}`
}

/** Reports running containers that have restarted repeatedly and recently. A crashing pod can be ready between two crashes. */
export const recentRestarts: Rule<Pod> = async (inquiry, pod, object) => {
  const found: Finding[] = []
  for (const status of statusesOf(pod))
    if (status.restartCount > 1 && status.state?.running && !isOverdue(inquiry, status.state.running.startedAt, backoffResetMs)) {
      const message = `has restarted container ${status.name} ${status.restartCount} times: ${await lastExit(inquiry, pod, status)}`
      found.push({ object, reason: 'Restarted', message })
    }
  return found
}

/** Notes the recent restarts of a workload's ready pods, which its status does not show. It applies to any workload with a selector. */
export const restartingPodsRule: Rule<Deployment> = async (inquiry, { spec }, object) => {
  const ready = (await selectedPods(inquiry, object.namespace, spec?.selector)).filter(isReady)
  const blockers: Finding[] = []
  for (const pod of ready)
    if (blockers.length < restartsMax) blockers.push(...(await recentRestarts(inquiry, pod, named(core('Pod'), pod))))
  return waitingFor({ object, reason: 'Restarted', message: 'has pods that are ready now, but have restarted', note: true }, blockers)
}
