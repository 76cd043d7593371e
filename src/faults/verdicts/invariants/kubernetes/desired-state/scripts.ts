/** What the commands of a simulated container, its probes and its hooks decide about its life. */
import type { Container, ContainerStatus, Pod } from '../../../../../kubernetes/api/types/core-v1.js'

/** It runs until it is stopped, ends for good, is restarted without end, or never gets its image. */
export type Fate = 'serves' | 'ends' | 'loops' | 'waits'

type Handler = NonNullable<Container['lifecycle']>['postStart']

export const fails = (handler: Pick<NonNullable<Handler>, 'exec'> | undefined): boolean => handler?.exec?.command?.[0] === 'false'
export const isSidecar = (pod: Pod, container: Container): boolean => isInit(pod, container) && container.restartPolicy === 'Always'
export const isInit = ({ spec }: Pod, container: Container): boolean => spec?.initContainers?.includes(container) ?? false
export const containersOf = ({ spec }: Pod): Container[] => [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]

export const statusesOf = ({ status }: Pod): ContainerStatus[] => [
  ...(status?.initContainerStatuses ?? []),
  ...(status?.containerStatuses ?? []),
  ...(status?.ephemeralContainerStatuses ?? []),
]

export const statusOf = (pod: Pod, { name }: Pick<Container, 'name'>): ContainerStatus | undefined =>
  statusesOf(pod).find((status) => status.name === name)

export const hasRun = (status: ContainerStatus | undefined): boolean =>
  Boolean(status?.state?.running ?? status?.state?.terminated?.containerID ?? status?.lastState?.terminated)

/** The code with which the container exits by itself, if it does. */
export function scriptedCode({ command = [] }: Container): number | undefined {
  const code = /exit (\d+)/.exec(command.at(-1) ?? '')?.[1]
  return code === undefined ? undefined : Number(code)
}

/** The text that the container writes to its termination message file before it exits. */
export const scriptedMessage = ({ command = [] }: Container): string => /printf (\w+) >/.exec(command.at(-1) ?? '')?.[1] ?? ''

/** Whether the kubelet stops the container, which then exits with 0. */
export const isKilled = ({ livenessProbe, startupProbe, lifecycle }: Container): boolean =>
  [livenessProbe, startupProbe, lifecycle?.postStart].some(fails)

export function isRestarted(pod: Pod, container: Container, code: number): boolean {
  const rules = container.restartPolicyRules ?? []
  if (rules.some(({ exitCodes }) => exitCodes?.values?.includes(code) === (exitCodes?.operator === 'In'))) return true
  const policy = container.restartPolicy ?? pod.spec?.restartPolicy
  if (isSidecar(pod, container) || (policy === 'Always' && !isInit(pod, container))) return true
  return policy !== 'Never' && code !== 0
}

export function fateOf(pod: Pod, container: Container): Fate {
  if (container.image?.includes('troupe-missing-image')) return 'waits'
  const code = scriptedCode(container) ?? (isKilled(container) ? 0 : undefined)
  if (code === undefined) return 'serves'
  return isRestarted(pod, container, code) ? 'loops' : 'ends'
}

/** Whether the pod keeps its kubelet retrying: a restart, a pull or a deferred resize. */
export function isRestless(pod: Pod): boolean {
  const isDeferred = pod.status?.conditions?.some(({ reason }) => reason === 'Deferred') ?? false
  return isDeferred || containersOf(pod).some((one) => ['loops', 'waits'].includes(fateOf(pod, one)))
}
