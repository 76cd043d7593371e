/** Drains nodes through the Eviction API, with the pod filters and the retry delay of kubectl (pkg/drain). */

import { controllerOf } from '../../kubernetes/api/meta/owner-references.js'
import type { Status } from '../../kubernetes/api/meta/status.js'
import { isActorPod } from '../../kubernetes/api/pods/actor-pods.js'
import { isPodTerminal } from '../../kubernetes/api/pods/phase.js'
import type { Pod } from '../../kubernetes/api/types/core-v1.js'
import type { CallOptions } from '../../kubernetes/client/client.js'
import { keyOf, nodes, pathOf, pods } from '../../kubernetes/client/resources.js'
import { type FaultTarget, userAgent } from '../fault-target.js'
import { selectNodes } from '../nodes/select.js'
import { holdMsDefault, type OperationOf } from '../types/operations.js'
import { some } from '../verdicts/report/parts.js'
import type { OperationRun } from './operation-run.js'

type Drain = OperationOf<'drain'>

export const evictionRetryMs = 5_000

export const staysOnDrainedNode = (pod: Pod): boolean =>
  isActorPod(pod) ||
  pod.metadata.annotations?.['kubernetes.io/config.mirror'] !== undefined ||
  (controllerOf(pod)?.kind === 'DaemonSet' && !isPodTerminal(pod))

function refusalOf(pod: Pod, { force, deleteEmptyDirData }: Drain): string[] {
  if (isPodTerminal(pod)) return []
  if (!force && !controllerOf(pod)) return [`pod ${keyOf(pod)} has no controller (set "force" to evict it)`]
  const hasData = !deleteEmptyDirData && pod.spec?.volumes?.some(({ emptyDir }) => emptyDir)
  return hasData ? [`pod ${keyOf(pod)} has an emptyDir volume (set "deleteEmptyDirData" to evict it)`] : []
}

export async function drain(run: OperationRun, operation: Drain): Promise<void> {
  const { client, context } = run
  const names = await run.request(() => selectNodes(context.cluster, operation, context.random))
  context.onBegin(names)
  for (const name of names) {
    const { spec } = await run.request((options) => client.get(nodes, name, options))
    try {
      await run.request((options) => client.patch(nodes, name, 'merge', { spec: { unschedulable: true } }, options))
      await evictAll(run, name, operation)
      await run.hold(operation.hold ?? holdMsDefault)
    } finally {
      if (!spec?.unschedulable)
        await run.undo(`uncordon ${name}`, () => client.patch(nodes, name, 'merge', { spec: { unschedulable: null } }))
    }
  }
}

async function evictAll(run: OperationRun, node: string, operation: Drain): Promise<void> {
  const { clock } = run.context.cluster
  const list = async (options: CallOptions): Promise<Pod[]> =>
    (await run.client.list<Pod>(pods, { ...options, fieldSelector: `spec.nodeName=${node}` })).items
  const leaving = (await run.request(list)).filter((pod) => !staysOnDrainedNode(pod))
  const refusals = leaving.flatMap((pod) => refusalOf(pod, operation))
  if (refusals.length > 0) throw new Error(`on ${node}, ${some(refusals, '; ')}`)
  const evictions = leaving.map((pod) => ({ pod, dueMs: 0, obstacle: '' }))
  await run.until(async (options) => {
    const present = new Set((await list(options)).map(({ metadata }) => metadata.uid))
    const left = evictions.filter(({ pod }) => present.has(pod.metadata.uid))
    for (const eviction of left.filter(({ dueMs }) => dueMs <= clock.monotonic())) {
      const refusal = await evict(run.context.cluster, eviction.pod, run.signal)
      if (refusal === undefined && !isPodTerminal(eviction.pod)) run.hit()
      eviction.dueMs = refusal === undefined ? Number.POSITIVE_INFINITY : clock.monotonic() + evictionRetryMs
      eviction.obstacle = `pod ${keyOf(eviction.pod)} on ${node} ${refusal === undefined ? 'is terminating' : `is not evicted: ${refusal}`}`
    }
    const obstacles = left.map(({ obstacle }) => obstacle)
    return some(obstacles, '; ') || undefined
  })
}

/** Resolves with the server's refusal. It bypasses the client, whose own retries would hide the disruption budget's message. */
export async function evict({ transport }: FaultTarget, pod: Pod, signal: AbortSignal, isDryRun = false): Promise<string | undefined> {
  const { namespace, name, uid } = pod.metadata
  const deleteOptions = { preconditions: { uid }, ...(isDryRun && { dryRun: ['All'] }) }
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { namespace, name }, deleteOptions }
  const { status, body } = await transport.request(
    {
      method: 'POST',
      path: pathOf(pods, namespace, name, 'eviction'),
      headers: { 'user-agent': userAgent, 'content-type': 'application/json' },
      body: new TextEncoder().encode(JSON.stringify(eviction)),
    },
    { signal },
  )
  if (status < 300) return undefined
  try {
    const { message, details } = JSON.parse(new TextDecoder().decode(body)) as Status
    return [message, ...(details?.causes ?? []).map((cause) => cause.message)].join(' ')
  } catch {
    return `the API server responded with ${status}`
  }
}
