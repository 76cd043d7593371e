/** Notes pods that work only because the assumed volumes can be mounted on several nodes. */
import type { KubeObject } from '../../../api/meta/object.js'
import type { PersistentVolumeClaim } from '../../../api/types/core-v1.js'
import { podSpecPath, replicasOf } from '../objects.js'
import { nodeOf, type TrackedPod } from '../pod-tracker.js'
import type { Rehearsal, Watcher } from '../rehearsal.js'

const claimsOf = ({ pod }: TrackedPod): string[] =>
  pod.spec?.volumes?.flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? []) ?? []

export function watchClaims(run: Rehearsal): Watcher {
  const { cluster, pods, ledger } = run
  const isScaledByHand = (owner: KubeObject): boolean =>
    replicasOf(owner) > replicasOf(run.manifestOf(owner)) && run.autoscalers(owner).length === 0
  return {
    onPod(tracked) {
      const {
        state,
        owner,
        workload,
        pod: {
          metadata: { namespace },
        },
      } = tracked
      for (const name of state === 'ready' ? claimsOf(tracked) : []) {
        const modes = cluster.get<PersistentVolumeClaim>('PersistentVolumeClaim', namespace, name)?.spec?.accessModes
        const isElsewhere = (other: TrackedPod): boolean =>
          other.state === 'ready' &&
          other.pod.metadata.namespace === namespace &&
          nodeOf(other) !== nodeOf(tracked) &&
          claimsOf(other).includes(name)
        if (modes?.join() !== 'ReadWriteOnce' || isScaledByHand(owner) || !pods.present().some(isElsewhere)) continue
        ledger.add({
          rule: 'shared-claim',
          isNote: true,
          object: owner,
          field: [...podSpecPath(owner), 'volumes'],
          message: `${workload} needs the ReadWriteOnce claim ${name} on two nodes at once. With a cloud disk, its new pod would wait for ever.`,
          remedy: 'Use the strategy Recreate with one replica, a StatefulSet, or ReadWriteMany.',
          fromMs: ledger.now(),
        })
      }
    },
  }
}
