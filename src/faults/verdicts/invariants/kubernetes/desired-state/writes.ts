/** The rules that are checked on each write, because the final state cannot show what they forbid. */
import type { Deployment } from '../../../../../kubernetes/api/types/apps-v1.js'
import type { Job } from '../../../../../kubernetes/api/types/batch-v1.js'
import type { Node, Pod } from '../../../../../kubernetes/api/types/core-v1.js'
import type { ResourceClaim } from '../../../../../kubernetes/api/types/resource-v1.js'
import { describeObject } from '../../cluster-state.js'
import type { Finding } from '../../invariant.js'
import type { Write } from '../idempotence.js'
import { isSame } from '../same.js'
import { earlyTimeOut } from './deployments.js'
import { missingDevices, wrongAllocation } from './devices.js'
import type { History } from './history.js'
import { wrongCounts } from './jobs.js'
import { wrongUsage } from './limits.js'
import { wrongOrigin } from './origins.js'
import { wrongPlacement, wrongRemoval } from './placement.js'
import { wrongStatus } from './pod-status.js'
import { earlyAvailability } from './replica-sets.js'

function* podWrite(pod: Pod, before: Pod, cluster: History): Iterable<string> {
  const node = before.spec?.nodeName ? undefined : cluster.get<Node>('Node', undefined, pod.spec?.nodeName ?? '')
  if (node) yield* [...wrongPlacement(pod, cluster), ...missingDevices(pod, node, cluster)]
  yield* wrongRemoval(pod, before, cluster)
  const ofKubelet = ({ status }: Pod): unknown => [status?.phase, status?.containerStatuses, status?.initContainerStatuses]
  if (cluster.hasKubelets && pod.status?.containerStatuses && !isSame(ofKubelet(pod), ofKubelet(before)))
    yield* wrongStatus(pod, before, cluster)
}

function problemsOf({ type, object, previous }: Write, cluster: History): Iterable<string> {
  if (type === 'ADDED') return wrongOrigin(object, cluster)
  if (type === 'DELETED' || !previous) return []
  if (object.kind === 'Pod') return podWrite(object as Pod, previous as Pod, cluster)
  if (object.kind === 'ResourceClaim')
    return wrongAllocation(object as unknown as ResourceClaim, previous as unknown as ResourceClaim, cluster)
  if (object.kind === 'Deployment') return earlyTimeOut(object as Deployment, previous as Deployment)
  if (object.kind === 'ResourceQuota') return wrongUsage(object, previous, cluster)
  if (['ReplicaSet', 'StatefulSet', 'DaemonSet'].includes(object.kind)) return earlyAvailability(object, previous, cluster)
  return object.kind === 'Job' ? wrongCounts(object as Job, cluster) : []
}

/** Call it when `cluster` has just applied the write. */
export function wrongWrites(write: Write, cluster: History): Finding[] {
  const { resourceVersion } = write.object.metadata
  return [...problemsOf(write, cluster)].map((problem) => ({
    objects: [describeObject(write.object)],
    message: `${problem} (at resourceVersion ${resourceVersion})`,
  }))
}
