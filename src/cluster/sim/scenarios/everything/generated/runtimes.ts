/** At rest, a node's runtime holds what the statuses of its pods report, and nothing of the pods that are gone. */
import type { Finding } from '../../../../../faults/verdicts/invariants/invariant.js'
import type { History } from '../../../../../faults/verdicts/invariants/kubernetes/desired-state/history.js'
import { differences, isTerminating, unless } from '../../../../../faults/verdicts/invariants/kubernetes/desired-state/rule.js'
import { statusesOf } from '../../../../../faults/verdicts/invariants/kubernetes/desired-state/scripts.js'
import { isPodTerminal } from '../../../../../kubernetes/api/pods/phase.js'
import type { Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import type { SimulatedMachine } from '../../../../../kubernetes/node/runtime/simulated.js'
import { prefix } from './names.js'

const idOf = (containerID = ''): string => containerID.replace(/.*\//, '')

function* problemsOf(pod: Pod, isGone: boolean, machine: SimulatedMachine): Iterable<string> {
  const { uid = '' } = pod.metadata
  const sandboxes = [...machine.sandboxes.values()].filter(({ config }) => config.uid === uid)
  const runs = [...machine.runs.values()].filter(({ sandbox }) => sandbox.config.uid === uid)
  const logs = [...machine.logs.keys()].filter((path) => path.includes(uid))
  if (isGone) return yield* unless({ 'is gone, but its sandbox or its logs are not': sandboxes.length + logs.length === 0 })
  const statuses = statusesOf(pod)
  const running = statuses.filter(({ state }) => state?.running)
  const addresses = sandboxes.filter(({ ready }) => ready).map(({ config }) => config.ip)
  yield* differences({
    'the list of containers that run': [
      runs.filter(({ state }) => state.type === 'running').map(({ id, config }) => `${id} (run ${config.attempt})`),
      running.map(({ containerID, restartCount }) => `${idOf(containerID)} (run ${restartCount})`),
    ],
  })
  if (running.length > 0 || isPodTerminal(pod))
    yield* differences({ 'the addresses of its sandboxes': [addresses, isPodTerminal(pod) ? [] : [pod.status?.podIP]] })
  if (statuses.some(({ name }) => runs.filter(({ config }) => config.name === name).length > 2))
    yield 'keeps more than one old run of a container'
}

/** Only the pods that no fault has touched: after a failed call, the kubelet leaves the rest to its housekeeping, a minute later. */
export function wrongRuntimes(cluster: History, machineOf: (node: string) => SimulatedMachine | undefined): Finding[] {
  return cluster.lives<Pod>('Pod').flatMap(({ last: pod, goneMs }) => {
    const isGone = Number.isFinite(goneMs)
    const isChecked = pod.metadata.namespace?.startsWith(prefix) && cluster.isCalm(pod) && (isGone || !isTerminating(pod))
    const machine = isChecked ? machineOf(pod.spec?.nodeName ?? '') : undefined
    const objects = [`Pod ${pod.metadata.namespace}/${pod.metadata.name}`]
    return machine ? [...problemsOf(pod, isGone, machine)].map((message) => ({ objects, message })) : []
  })
}
