/**
 * A long chaos run on live threads with every safe fault type. Clients write through actor messages and HTTPS, others read and watch,
 * kubectl rolls out a Deployment, and all checkers verify the result.
 */

import type { Check, CommandRun, MemorySeries } from '../../../src/faults/report/extra-sections.js'
import type { ChaosResult } from '../../../src/faults/result.js'
import { describeViolation } from '../../../src/faults/verdicts/invariants/violation.js'
import { createHttpTransport } from '../../../src/kubernetes/client/drivers/http.js'
import { type Cluster, createCluster } from '../../../src/library/index.js'
import { noKubectl } from '../../support/kubectl.js'
import { watchGrowth } from './growth.js'
import { type Roller, startRoller } from './kubectl.js'
import { startWatchers } from './objects.js'
import { soakPlan } from './plan.js'

export interface SoakResult {
  readonly result: ChaosResult
  readonly checks: readonly Check[]
  readonly commands: readonly CommandRun[]
  readonly rollouts: number
  readonly memory: readonly MemorySeries[]
}

export interface SoakOptions {
  readonly seed: string
  readonly ms: number
  /** The interval between the starts of faults. */
  readonly everyMs?: number
  readonly onNews?: (line: string) => void
}

interface Kubeconfig {
  clusters: { cluster: { server: string; 'certificate-authority-data': string } }[]
  users: { user: { 'client-certificate-data': string; 'client-key-data': string } }[]
}

/** Creates an administrator's HTTPS transport. */
function httpsTo(cluster: Cluster) {
  const { clusters, users } = JSON.parse(cluster.kubeconfig) as Kubeconfig
  const decode = (text = '') => Buffer.from(text, 'base64').toString()
  return createHttpTransport({
    server: cluster.server,
    ca: decode(clusters[0]?.cluster['certificate-authority-data']),
    cert: decode(users[0]?.user['client-certificate-data']),
    key: decode(users[0]?.user['client-key-data']),
  })
}

/** Runs the soak test on a new cluster. */
export async function soak({ seed, ms, everyMs, onNews = () => {} }: SoakOptions): Promise<SoakResult> {
  await using cluster = await createCluster({
    name: 'soak',
    nodes: 2,
    runtime: 'sim',
    seed,
    // Compact often, so that the store's history reaches its steady size before the memory trend is measured.
    kubeApiServer: { 'etcd-compaction-interval': '1m' },
  })
  const others = (await cluster.actors()).filter(({ role }) => role !== 'store-replica' && role !== 'apiserver').map(({ name }) => name)
  const [first, second] = [httpsTo(cluster), httpsTo(cluster)]
  const watchers = startWatchers([first, second])
  const roller: Roller | undefined = noKubectl() ? undefined : startRoller(cluster.kubeconfigPath)
  const growth = watchGrowth(cluster, Math.max(500, Math.min(5_000, ms / 60)))
  const plan = soakPlan({ seed, ms, others, ...(everyMs === undefined ? {} : { everyMs }) })
  const run = cluster.chaos.run({ ...plan, contention: true }, { mayIdle: true, checks: false, onEvent: (event) => watchers.told(event) })
  // Stop kubectl when the faults end, before the run checks for recovery.
  let stopping: Promise<unknown> | undefined
  for await (const event of run) {
    if (event.type === 'injected') onNews(`${(event.atMs / 1000).toFixed(1)} ${event.step} → ${event.actors.join(', ')}`)
    if (event.type === 'actor') onNews(`${(event.atMs / 1000).toFixed(1)}   ${event.actor} ${event.event} ${event.reason ?? ''}`)
    if (event.type === 'phase' && event.phase === 'healed') stopping = roller?.stop()
  }
  const result = await run.result
  await stopping
  const lost = result.workload?.lost ?? []
  const memory = growth.stop()
  const checks: Check[] = [
    { name: 'Acknowledged writes are there', scope: `${result.workload?.acknowledged ?? 0} acknowledged writes`, found: lost },
    {
      name: 'Reads and writes are linearizable',
      scope: `${result.contention.contests.reduce((sum, { operations }) => sum + operations, 0)} operations of competing clients`,
      found: [...result.contention.violations.map(describeViolation), ...result.contention.stalls, ...result.contention.doubts],
    },
    ...(await watchers.stop()),
    ...(roller ? [{ name: 'Every rollout arrives', scope: `${roller.rollouts} rollouts by kubectl`, found: roller.surprises }] : []),
    {
      name: 'The cluster is whole again',
      scope: `${(await cluster.actors()).length} actors`,
      found: cluster.state === 'running' ? [] : [cluster.state],
    },
  ]
  for (const transport of [first, second]) transport.close()
  return { result, checks, commands: roller?.runs ?? [], rollouts: roller?.rollouts ?? 0, memory }
}
