/**
 * A long run of chaos on live threads: every kind of fault that the system promises to bear, under writing clients through
 * both doors, readers, watchers, and a person with kubectl; all judges look on.
 */
import type { Check, CommandRun, MemorySeries } from '../../../src/chaos/report-more.js'
import type { ChaosResult } from '../../../src/chaos/result.js'
import { createHttpTransport } from '../../../src/client/drivers/http.js'
import { type Cluster, createCluster } from '../../../src/index.js'
import { noKubectl } from '../../support/kubectl.js'
import { watchGrowth } from './growth.js'
import { type Roller, startRoller } from './kubectl.js'
import { startRegisters, startWatchers } from './objects.js'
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
  /** A fault begins so often. */
  readonly everyMs?: number
  readonly onNews?: (line: string) => void
}

interface Kubeconfig {
  clusters: { cluster: { server: string; 'certificate-authority-data': string } }[]
  users: { user: { 'client-certificate-data': string; 'client-key-data': string } }[]
}

/** HTTPS to the cluster as its administrator. */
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

/** Plays it on a cluster of its own. */
export async function soak({ seed, ms, everyMs, onNews = () => {} }: SoakOptions): Promise<SoakResult> {
  await using cluster = await createCluster({
    name: 'soak',
    nodes: 2,
    runtime: 'sim',
    seed,
    // The history of two minutes is there before the memory's trend is looked at: what grows then does not end.
    kubeApiServer: { 'etcd-compaction-interval': '1m' },
  })
  const others = (await cluster.actors()).filter(({ role }) => role !== 'store-replica' && role !== 'apiserver').map(({ name }) => name)
  const [first, second, third] = [httpsTo(cluster), httpsTo(cluster), httpsTo(cluster)]
  const watchers = startWatchers([first, second])
  const registers = startRegisters(third)
  const roller: Roller | undefined = noKubectl() ? undefined : startRoller(cluster.kubeconfigPath)
  const growth = watchGrowth(cluster, Math.max(500, Math.min(5_000, ms / 60)))
  const plan = soakPlan({ seed, ms, others, ...(everyMs === undefined ? {} : { everyMs }) })
  const run = cluster.chaos.run(plan, { mayIdle: true, checks: false, onEvent: (event) => watchers.told(event) })
  // What clients do ends with the faults, before the run looks whether all came back.
  let stopping: Promise<unknown> | undefined
  let registersSay: Check | undefined
  for await (const event of run) {
    if (event.type === 'injected') onNews(`${(event.atMs / 1000).toFixed(1)} ${event.step} → ${event.actors.join(', ')}`)
    if (event.type === 'actor') onNews(`${(event.atMs / 1000).toFixed(1)}   ${event.actor} ${event.event} ${event.reason ?? ''}`)
    if (event.type === 'phase' && event.phase === 'healed')
      stopping = Promise.all([
        roller?.stop(),
        registers.stop().then((check) => {
          registersSay = check
        }),
      ])
  }
  const result = await run.result
  await stopping
  const lost = result.workload?.lost ?? []
  const memory = growth.stop()
  const checks: Check[] = [
    { name: 'Acknowledged writes are there', lookedAt: `${result.workload?.acknowledged ?? 0} acknowledged writes`, found: lost },
    ...(registersSay ? [registersSay] : []),
    ...(await watchers.stop()),
    ...(roller ? [{ name: 'Every rollout arrives', lookedAt: `${roller.rollouts} rollouts by kubectl`, found: roller.surprises }] : []),
    {
      name: 'The cluster is whole again',
      lookedAt: `${(await cluster.actors()).length} actors`,
      found: cluster.state === 'running' ? [] : [cluster.state],
    },
  ]
  for (const transport of [first, second, third]) transport.close()
  return { result, checks, commands: roller?.runs ?? [], rollouts: roller?.rollouts ?? 0, memory }
}
