/** A stopped cluster leaves nothing on the caller's heap, even while the caller's signal lives on. */
import { getEventListeners } from 'node:events'
import { isDeepStrictEqual } from 'node:util'
import { queryObjects } from 'node:v8'
import { Worker } from 'node:worker_threads'
import t from 'tap'
import { Lifecycle } from '../../../src/cluster/threads/lifecycle.js'
import { WorkerNode } from '../../../src/kernel/supervision/worker-node.js'
import { startDashboard } from '../../../src/library/dashboard.js'
import { createCluster, createStore } from '../../../src/library/index.js'
import { until } from '../../support/cluster.js'

const { signal } = new AbortController()
const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec: { containers: [{ name: 'web', image: 'nginx' }] } }

const uses = {
  async 'a cluster that was only started'() {
    await (await createCluster({ nodes: 1, runtime: 'process', signal })).stop()
  },
  async 'a cluster with open streams, faults and restarts'() {
    const cluster = await createCluster({ nodes: 1, runtime: 'sim', chaos: true, addons: ['metrics'], signal })
    await startDashboard(cluster, { signal })
    await cluster.apply(pod, { signal })
    await cluster.waitFor('pod/web', 'Ready', { signal })
    const streams = [cluster.client.watch('pods', { signal }), cluster.trace({ signal }), cluster.journal({ follow: true, signal })]
    const reading = streams.map(async (stream) => {
      for await (const _ of stream);
    })
    await cluster.kill('apiserver')
    await cluster.reset(undefined, { signal })
    await cluster.chaos.inject({ type: 'pause', actors: 'scheduler' })
    await cluster.chaos.healAll()
    await Promise.allSettled([cluster.actors(), cluster.stop(), ...reading])
  },
  async 'a start that failed'() {
    await createCluster({ nodes: 0, runtime: 'sim', manifests: [{ ...pod, spec: {} }], signal }).catch(() => {})
  },
  async 'a store'() {
    await (await createStore({ signal })).stop()
  },
}

/** queryObjects() collects garbage first. */
const alive = () => Object.fromEntries([Lifecycle, WorkerNode, Worker].map((type) => [type.name, queryObjects(type, { format: 'count' })]))
/** Node's own subclass of Worker has a prototype that counts as one. */
const atStart = alive()

for (const [name, use] of Object.entries(uses))
  t.test(name, async (t) => {
    await use()
    // Finalizers and cancelled timers let go of their objects in later turns.
    await until('nothing is retained', () => isDeepStrictEqual(alive(), atStart), 20_000).catch(() => {})
    t.same(alive(), atStart)
    t.same(getEventListeners(signal, 'abort'), [])
  })
