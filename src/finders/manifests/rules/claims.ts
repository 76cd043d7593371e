/**
 * The rule shared-claim: pods on two nodes use one ReadWriteOnce claim at the same time. The simulated cluster allows this if the input
 * does not show the type of storage. Most real disks do not allow it, so the rule adds a note.
 */
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { podSpecPath, replicasOf } from '../objects.js'
import { nodeOf, type TrackedPod } from '../pod-tracker.js'
import type { Rehearsal, Watcher } from '../rehearsal.js'
import { remedyOf, singleAttach } from './stuck.js'

export function watchClaims(run: Rehearsal): Watcher {
  const { disks, pods, ledger } = run
  // The step `scale` adds replicas that the manifests never ask for. Their use of the claim is not the user's mistake.
  const isScaledByHand = (owner: KubeObject): boolean =>
    replicasOf(owner) > replicasOf(run.manifestOf(owner)) && run.autoscalers(owner).length === 0
  return {
    onPod(tracked) {
      const { state, owner, workload, pod } = tracked
      if (state !== 'ready') return
      for (const disk of disks.of(pod)) {
        const isElsewhere = (one: TrackedPod): boolean =>
          one.state === 'ready' && nodeOf(one) !== nodeOf(tracked) && disks.isUsedBy(one.pod, disk)
        const other = pods.present().find(isElsewhere)
        if (!other || isScaledByHand(owner)) continue
        const isSurgePod = other.workload === workload && owner.kind === 'Deployment' && replicasOf(owner) === 1
        ledger.add({
          rule: 'shared-claim',
          isNote: true,
          object: owner,
          cause: disk.name,
          field: [...podSpecPath(owner), 'volumes'],
          message: `${workload} needs the ReadWriteOnce claim ${disk.name} on two nodes at once. With a cloud disk, its new pod would wait for ever.`,
          remedy: remedyOf(singleAttach, isSurgePod),
          fromMs: ledger.now(),
        })
      }
    },
  }
}
