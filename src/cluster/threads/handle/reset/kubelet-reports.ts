/** Asks the kubelets what they really run. A pod's status can be out of date, because its kubelet has restarted or could not write. */
import { isActorPod } from '../../../../kubernetes/api/pods/actor-pods.js'
import type { ContainerStatus } from '../../../../kubernetes/api/types/core-v1.js'
import type { KubeletProtocol, ResetReport } from '../../../../kubernetes/node/kubelet/protocol.js'
import { isReady } from '../is-ready.js'
import { decode, prefixes, type Snapshot } from '../keyspace.js'
import type { Unstructured } from '../kinds.js'
import type { ResetNode, ResetTarget } from './target.js'

export interface KubeletReports {
  /** The UIDs of the checkpoint's Ready pods of which a container has ended since. */
  readonly lost: ReadonlySet<string | undefined>
  /** By node name. A node that was not asked, or whose state is unknown, is absent. */
  readonly byNode: ReadonlyMap<string, ResetReport>
}

/** Asks the running nodes that have a Ready pod in the checkpoint. */
export async function askKubelets<Node extends ResetNode>(
  cluster: ResetTarget<Node>,
  checkpoint: Snapshot,
  signal: AbortSignal,
): Promise<KubeletReports> {
  const { context, supervisor } = cluster
  const pods = [...checkpoint]
    .flatMap(([key, item]) => (key.startsWith(prefixes.pods) && decode(item)) || [])
    .filter((pod) => isReady(pod) && !isActorPod(pod))
  const used = new Set(pods.map(({ spec }) => spec.nodeName))
  // A fault of the checkpoint could keep a kubelet from responding.
  const nodes = cluster.hasFaults() ? [] : cluster.nodes.list().filter(({ name, running }) => running && used.has(name))
  const byNode = new Map<string, ResetReport>()
  async function ask(node: string): Promise<void> {
    const name = `kubelet-${node}`
    const call = supervisor.incarnation(name)?.isReady
      ? context.actor<KubeletProtocol>(name).call('resetReport', {}, { signal })
      : undefined
    const report = await call?.catch(() => undefined)
    if (report) byNode.set(node, report)
  }
  await Promise.all(nodes.map(({ name }) => ask(name)))
  const lost = pods.filter((pod) => hasLostContainer(pod, byNode.get(pod.spec.nodeName)))
  return { lost: new Set(lost.map(({ metadata }) => metadata.uid)), byNode }
}

function hasLostContainer({ status }: Unstructured, report: ResetReport | undefined): boolean {
  const containers: ContainerStatus[] = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]
  return containers.some(
    ({ state, containerID = '' }) => state?.running && report?.running.includes(containerID.replace(/^.*:\/\//, '')) === false,
  )
}
