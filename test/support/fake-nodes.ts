/**
 * A fake scheduler and kubelets for controller tests. They bind pods, set the status that the test chooses, and remove terminating pods.
 */

import { sleep } from '../../src/base/clock.js'
import type { Context } from '../../src/kernel/context.js'
import { formatTime } from '../../src/kubernetes/api/meta/time.js'
import type { Node, Pod } from '../../src/kubernetes/api/types/core-v1.js'
import type { Client } from '../../src/kubernetes/client/client.js'
import { createInformer } from '../../src/kubernetes/client/informer.js'
import { keyOf, nodes as nodesResource, pods as podsResource, resourceType } from '../../src/kubernetes/client/resources.js'

/** The state that a pod is driven to: ready, running but not ready, left pending, succeeded, or failed with an exit code. */
export type Fate = 'ready' | 'unready' | 'pending' | 'succeeded' | { readonly exitCode: number }

export interface NodesOptions {
  /** Defaults to node-1 and node-2. */
  readonly nodes?: readonly string[]
  /** Called repeatedly for each bound pod. Defaults to 'ready'. */
  readonly fate?: (pod: Pod) => Fate
  /** Delay before each step, in milliseconds. Defaults to 50. */
  readonly stepMs?: number
}

interface NodesActor {
  readonly context: Context
  readonly client: Client
}

const binding = resourceType('v1', 'pods', 'Binding')

export async function startFakeNodes({ context, client }: NodesActor, options: NodesOptions): Promise<void> {
  const { nodes = ['node-1', 'node-2'], fate = () => 'ready' as const, stepMs = 50 } = options
  for (const name of nodes) {
    await client.create(nodesResource, nodeNamed(name))
    // A new node has the not-ready taint. Remove it.
    await client.patch(nodesResource, name, 'merge', { spec: { taints: null } })
  }
  const informer = createInformer(context, client, podsResource)
  const busy = new Set<string>()
  let turn = 0
  const step = async (pod: Pod): Promise<void> => {
    const { name, namespace = '', uid } = pod.metadata
    if (pod.metadata.deletionTimestamp) {
      // A kubelet reports a pod's terminal status before it deletes the pod.
      const status = pod.metadata.finalizers?.length ? statusOf(pod, { exitCode: 137 }, context.clock.now()) : undefined
      if (status) await client.updateStatus(podsResource, { ...pod, status })
      else await client.delete(podsResource, name, { namespace, gracePeriodSeconds: 0 })
    } else if (!pod.spec?.nodeName) {
      const chosen = nodeAskedFor(pod) ?? nodes[turn++ % nodes.length]
      const target = { apiVersion: 'v1', kind: 'Node', name: chosen }
      await client.create(binding, { apiVersion: 'v1', kind: 'Binding', metadata: { name, namespace, uid }, target } as never, {
        name,
        subresource: 'binding',
      })
    } else {
      const status = statusOf(pod, fate(pod), context.clock.now())
      if (status) await client.updateStatus(podsResource, { ...pod, status })
    }
  }
  /** Runs one pod's steps in sequence until the pod stops changing. */
  const look = async (key: string): Promise<void> => {
    if (busy.has(key)) return
    busy.add(key)
    for (let seen = ''; ;) {
      await sleep(context.clock, stepMs, context.signal)
      const pod = informer.cache.get(key)
      if (!pod || pod.metadata.resourceVersion === seen) break
      seen = pod.metadata.resourceVersion ?? ''
      // If another writer causes a conflict, the next iteration retries.
      await step(structuredClone(pod)).catch(() => {})
    }
    busy.delete(key)
  }
  const changed = (pod: Pod): void => context.spawn('pod', () => look(keyOf(pod)))
  informer.addHandler({ add: changed, update: (_old, pod) => changed(pod) })
  context.spawn('pods', () => informer.run())
  // Resync periodically, because `fate` can return a new result without any change to the pod.
  context.spawn('fates', async () => {
    for (;;) {
      await sleep(context.clock, 10 * stepMs, context.signal)
      for (const pod of informer.cache.list()) changed(pod)
    }
  })
}

const nodeNamed = (name: string): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, labels: { 'kubernetes.io/hostname': name } },
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
})

function nodeAskedFor({ spec }: Pod): string | undefined {
  const terms = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
  return terms.flatMap(({ matchFields = [] }) => matchFields).find(({ key }) => key === 'metadata.name')?.values?.[0]
}

/** Returns the status for this fate, or undefined if the pod needs no update. */
function statusOf({ spec, status }: Pod, fate: Fate, now: number): Pod['status'] | undefined {
  if (fate === 'pending') return undefined
  const phase = fate === 'succeeded' ? 'Succeeded' : typeof fate === 'object' ? 'Failed' : 'Running'
  const ready = fate === 'ready' ? 'True' : 'False'
  const is = status?.conditions?.find(({ type }) => type === 'Ready')
  if (status?.phase === 'Succeeded' || status?.phase === 'Failed' || (status?.phase === phase && is?.status === ready)) return undefined
  const time = formatTime(now)
  const exitCode = typeof fate === 'object' ? fate.exitCode : 0
  const state = phase === 'Running' ? { running: { startedAt: time } } : { terminated: { exitCode, finishedAt: time, startedAt: time } }
  return {
    ...status,
    phase,
    podIP: '10.0.0.1',
    podIPs: [{ ip: '10.0.0.1' }],
    startTime: time,
    conditions: [
      ...(status?.conditions ?? []).filter(({ type }) => type !== 'Ready'),
      { type: 'Ready', status: ready, lastTransitionTime: time },
    ],
    containerStatuses: (spec?.containers ?? []).map(({ name, image = '' }) => ({
      name,
      image,
      imageID: image,
      ready: fate === 'ready',
      restartCount: 0,
      started: phase === 'Running',
      state,
    })),
  }
}
