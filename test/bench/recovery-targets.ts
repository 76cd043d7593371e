/**
 * Measures each recovery target separately: the time to detect a crash or a hang, to restart a stateless actor (with and without a spare
 * thread), and to acknowledge a write after the store's leader dies (with the default and the fast Raft profile). The argument is the
 * number of repetitions, 10 by default.
 *
 * On a busy machine, run `chrt -r 10 node dist/test/bench/recovery-targets.js`.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { isUp } from '../../src/cluster/threads/handle/actor-info.js'
import { type Cluster, type ClusterEvent, type ClusterOptions, createCluster } from '../../src/library/index.js'
import { accessOf, ask, connect } from './client.js'
import { report } from './report.js'

const bench = 'recovery-targets'
const times = Number(process.argv[2] ?? 10)
const path = '/api/v1/namespaces/default/configmaps'
let written = 0

/** Subscribes to the cluster's actor events and timestamps them. */
function follow(cluster: Cluster) {
  const waiting = new Set<(event: ClusterEvent, at: number) => void>()
  void (async () => {
    for await (const event of cluster.events) {
      const at = performance.now()
      for (const listener of [...waiting]) listener(event, at)
    }
  })()
  return {
    /** Resolves with the time of the next event of this type and actor. */
    next: (type: ClusterEvent['type'], name: string) =>
      new Promise<number>((resolve) => {
        const listener = (event: ClusterEvent, at: number): void => {
          if (event.type !== type || event.name !== name) return
          waiting.delete(listener)
          resolve(at)
        }
        waiting.add(listener)
      }),
  }
}

/** Waits until all actors are running, then briefly for the cluster to settle. */
async function settled(cluster: Cluster): Promise<void> {
  while (!(await cluster.actors()).every(({ state }) => isUp(state))) await pause(20)
  await pause(1_500)
}

async function deaths(cluster: Cluster, what: string, victims: readonly string[], count: number): Promise<void> {
  const news = follow(cluster)
  const seen: number[] = []
  const back: number[] = []
  for (let i = 0; i < count; i++) {
    const name = victims[i % victims.length] ?? ''
    await settled(cluster)
    const [ended, running] = [news.next('ended', name), news.next('running', name)]
    const at = performance.now()
    await cluster.chaos.inject({ type: 'kill', actors: name })
    const endedAt = await ended
    seen.push(endedAt - at)
    back.push((await running) - endedAt)
  }
  report({ bench, what: `kill to its death seen${what}`, unit: 'ms' }, seen)
  report({ bench, what: `death to running again, a controller${what}`, unit: 'ms' }, back)
}

async function hangs(cluster: Cluster, count: number): Promise<void> {
  const news = follow(cluster)
  const seen: number[] = []
  for (let i = 0; i < count; i++) {
    await settled(cluster)
    const ended = news.next('ended', 'job-controller')
    const at = performance.now()
    await cluster.chaos.inject({ type: 'hang', actors: 'job-controller' })
    seen.push((await ended) - at)
  }
  report({ bench, what: 'hang to its end, hangMs 500', unit: 'ms' }, seen)
}

/** Kills the store's leader, retries a write without pausing, and reports the time until one is acknowledged. */
async function leaders(cluster: Cluster, what: string, count: number): Promise<void> {
  const access = accessOf(cluster.kubeconfig)
  const gaps: number[] = []
  for (let i = 0; i < count; i++) {
    await settled(cluster)
    const leader = (await cluster.actors()).find(({ details }) => (details as { role?: unknown } | undefined)?.role === 'leader')?.name
    if (!leader) continue
    const write = async (): Promise<void> => {
      const connection = connect(access)
      try {
        await ask(connection, 'POST', path, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `written-${written++}` } })
      } finally {
        connection.close()
      }
    }
    await write()
    const at = performance.now()
    await cluster.kill(leader)
    for (;;) {
      const done = await write().then(
        () => true,
        () => false,
      )
      if (done) break
    }
    gaps.push(performance.now() - at)
  }
  report({ bench, what: `death of the store's leader to the next acknowledged write${what}`, unit: 'ms' }, gaps)
}

async function on(options: ClusterOptions, work: (cluster: Cluster) => Promise<void>): Promise<void> {
  const cluster = await createCluster({ nodes: 1, runtime: 'sim', fsync: true, ...options })
  try {
    await work(cluster)
  } finally {
    await cluster.stop()
  }
}

/** Enough controllers that none is killed twice within ten seconds, which would add restart backoff. */
const controllers = ['job', 'endpoints', 'serviceaccount', 'taint-eviction', 'namespace', 'deployment', 'replicaset', 'node-lifecycle'].map(
  (name) => `${name}-controller`,
)
await on({}, async (cluster) => {
  await deaths(cluster, '', controllers, times)
  await hangs(cluster, Math.ceil(times / 2))
  await leaders(cluster, '', times)
})
await on({ spares: 0 }, (cluster) => deaths(cluster, ', spares: 0', controllers, times))
await on({ raftProfile: 'fast' }, (cluster) => leaders(cluster, ', fast profile', times))
