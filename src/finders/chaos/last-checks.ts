/**
 * The end of a run in which Troupe tests itself on a temporary cluster. After the recovery, the nodes change as a user could change them,
 * the cluster is checked at rest, and reset() returns it to its start. Each of these must work, whatever the faults have left behind.
 */
import { defined } from '../../base/assert.js'
import { messageOf } from '../../base/errors.js'
import { problemWith } from '../../base/obligations.js'
import { createRandom } from '../../base/random.js'
import { internals } from '../../cluster/threads/cluster.js'
import { checkLiveRest } from '../../cluster/threads/handle/rest.js'
import type { Cluster } from '../../cluster/threads/types.js'
import type { Plan } from '../../faults/plan/plan.js'
import { problemOf, type RecoveryContext } from '../../faults/recovery.js'
import { violationsOfBusy } from '../../faults/rest/check.js'
import { clockLeadOf } from '../../faults/rest/clock-lead.js'
import { lastChecksSubject } from './tries/verdict.js'

const topic = { kind: 'actor', subject: lastChecksSubject } as const
const operationMs = 60_000

type NodeOperation = 'stop' | 'start' | 'remove' | 'add'
/** What can happen to each node. */
const fates: readonly (readonly NodeOperation[])[] = [[], ['stop'], ['stop', 'start'], ['remove'], ['remove', 'add']]

/** Makes each of the cluster's plans that has competing clients end with the checks. */
export function addLastChecks(cluster: Cluster): void {
  const { chaosRuns } = defined(internals.get(cluster), 'the cluster runs in this process')
  chaosRuns.lastChecks = async (plan, context) => (plan.contention ? runLastChecks(cluster, plan, context) : undefined)
}

async function runLastChecks(cluster: Cluster, plan: Plan, context: RecoveryContext): Promise<void> {
  const { findings, meter, signal } = context
  const limits = () => ({ timeoutMs: Math.round(operationMs * meter.slowdown()), signal })
  const done: string[] = []
  let step = ''
  try {
    for (const [operation, name] of drawNodeOperations(cluster, plan)) {
      step = `${operation} a node`
      await (operation === 'add' ? cluster.nodes.add({ name, ...limits() }) : cluster.nodes[operation](name, limits()))
      done.push(`${operation} ${name}`)
    }
    step = 'restart the controllers at rest'
    await checkAtRest(cluster, plan, context)
    if (findings.failures.length > 0) return
    step = 'reset the cluster'
    await cluster.reset(undefined, limits())
    const met = 'reset() returned the cluster to its start, after the faults and random changes of the nodes'
    findings.obligations.push({ ...topic, measured: 1, met, unmet: met })
  } catch (error) {
    const history = done.length > 0 ? `after the changes of the nodes (${done.join(', ')}): ` : ''
    if (!signal.aborted) findings.failures.push(problemWith(topic, `cannot ${step}`, history + messageOf(error)))
  }
}

/** The tries of a search share their seed, so the draw depends on the steps too. A saved plan gets the same operations. */
function drawNodeOperations(cluster: Cluster, { seed, steps }: Plan): (readonly [NodeOperation, string])[] {
  const random = createRandom(`nodes/${seed}/${steps.map(({ name }) => name)}`)
  const names = random.shuffle(cluster.nodes.list().map(({ name }) => name))
  const ofExisting = names.flatMap((name) => random.pick(fates).map((operation) => [operation, name] as const))
  return random.chance(0.5) ? [['add', 'added'], ...ofExisting] : ofExisting
}

async function checkAtRest(cluster: Cluster, plan: Plan, { findings, meter, signal }: RecoveryContext): Promise<void> {
  const options = { slowdown: meter.slowdown(), clockLeadMs: clockLeadOf(plan) }
  const { violations, busy, confirmed, hidden } = await checkLiveRest(cluster, signal, options)
  findings.failures.push(...[...violationsOfBusy(busy), ...violations].map((violation) => problemOf('invariant', violation)))
  findings.hidden.include(hidden)
  const isExcused = hidden.counts().some(({ filter }) => filter === 'due-timer')
  findings.obligations.push({
    ...topic,
    measured: isExcused ? 0 : confirmed.length,
    met: 'at rest, restarting the controllers, the scheduler and the add-ons changed nothing, and every stopped watch had ended',
    unmet: 'whether restarting the controllers at rest changes nothing',
  })
}
