/**
 * Detects a controller whose every new pod is rejected or evicted by the node that it lands on. It follows chains of replacements, so
 * that many pods lost at once count as one round. Deletions, API evictions and preemptions end a chain, because someone asked for them.
 */
import { findCondition } from '../../../../kubernetes/api/meta/conditions.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { controllerOf } from '../../../../kubernetes/api/meta/owner-references.js'
import type { Node, Pod } from '../../../../kubernetes/api/types/core-v1.js'
import { type ClusterState, describeObject, groupKindOf, uidOf } from '../cluster-state.js'
import type { Finding, Invariant } from '../invariant.js'
import { ofKind } from '../kinds.js'
import { isActive } from './pods.js'

/** A race between the scheduler and a kubelet can cost a few pods in quick succession. */
const quickLossesMax = 7
const slowLossesMax = 2
const unhealthyTaint = /^node\.kubernetes\.io\/(not-ready|unreachable|out-of-service|.*-pressure)$/

interface Chain {
  readonly losses: number
  readonly firstLossMs: number
}

interface Birth {
  /** The pods that this one replaces. */
  readonly chain: Chain | undefined
  readonly hadNodeName: boolean
  /** Whether its node had a NoExecute taint when the pod got there. Undefined until then. */
  metTaint?: boolean
}

export const podChurn: Invariant = {
  name: 'NoPodChurn',
  description: 'A controller other than a Job does not keep replacing pods that a healthy node rejects or evicts.',
  source: 'kubernetes/kubernetes#75913; Kivi (USENIX ATC 2024)',
  begin({ reactionMs }) {
    const births = new Map<string, Birth>()
    /** By owner, the chains whose last pod has no replacement yet. */
    const vacancies = new Map<string, Chain[]>()
    return {
      observe({ type, object, previous, timeMs }, cluster) {
        const uid = uidOf(object)
        if (type === 'DELETED' || previous?.metadata.generation !== object.metadata.generation) vacancies.delete(uid)
        const pod = ofKind('Pod', object)
        if (!pod) return undefined
        const owner = ownerOf(pod, cluster)
        if (!owner || groupKindOf(owner) === 'batch/Job') {
          births.delete(uid)
          return undefined
        }
        const vacant = vacancies.get(uidOf(owner)) ?? []
        if (type === 'ADDED') births.set(uid, { chain: vacant.pop(), hadNodeName: Boolean(pod.spec?.nodeName) })
        const birth = births.get(uid)
        if (!birth) return undefined
        const node = cluster.get<Node>('Node', undefined, pod.spec?.nodeName ?? '')
        const taints = node?.spec?.taints ?? []
        if (node) birth.metTaint ??= taints.some(({ effect }) => effect === 'NoExecute')
        if (type !== 'DELETED' && isActive(pod)) return undefined
        births.delete(uid)
        const loss = lossOf(pod, birth, cluster.faults > 0)
        if (!loss || taints.some(({ key }) => unhealthyTaint.test(key))) return undefined
        const chain = { losses: (birth.chain?.losses ?? 0) + 1, firstLossMs: birth.chain?.firstLossMs ?? timeMs }
        vacancies.set(uidOf(owner), [...vacant, chain])
        const lossesMax = timeMs - chain.firstLossMs > reactionMs ? slowLossesMax : quickLossesMax
        return chain.losses > lossesMax ? [findingOf(owner, chain, loss, cluster)] : undefined
      },
    }
  },
}

function ownerOf(object: KubeObject, cluster: ClusterState): KubeObject | undefined {
  return cluster.byUid(controllerOf(object)?.uid ?? '')
}

/** Describes how the node ended the pod. Returns undefined if it did not, or if a fault or a new taint explains it. */
function lossOf({ metadata, spec, status }: Pod, { hadNodeName, metTaint }: Birth, isInFault: boolean): string | undefined {
  // A fault can leave the scheduler with a stale view, or a node short of resources.
  if (isInFault && (!hadNodeName || status?.reason === 'Evicted')) return undefined
  if (findCondition(status?.conditions, 'DisruptionTarget')?.reason === 'DeletionByTaintManager')
    return metTaint ? `was evicted by a NoExecute taint of node ${spec?.nodeName}` : undefined
  if (metadata.deletionTimestamp || status?.phase !== 'Failed' || !status.reason || status.reason === 'DeadlineExceeded') return undefined
  return `failed on node ${spec?.nodeName} with reason ${status.reason}`
}

function findingOf(owner: KubeObject, { losses }: Chain, loss: string, cluster: ClusterState): Finding {
  const parent = ownerOf(owner, cluster)
  return {
    objects: (parent ? [owner, parent] : [owner]).map(describeObject),
    message: `replaces its pods without end: ${losses} in a row were lost, and the last ${loss}`,
  }
}
