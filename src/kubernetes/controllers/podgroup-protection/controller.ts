/** Removes the finalizer of a terminating PodGroup once all its pods are terminal (pkg/controller/scheduling/podgroupprotection). */

import { isTerminalPhase } from '../../api/pods/phase.js'
import type { Pod } from '../../api/types/core-v1.js'
import { podGroups, pods, splitKey } from '../../client/resources.js'
import { type Controller, enqueueSelf } from '../framework/controller.js'
import { removeFinalizer } from '../framework/finalizers.js'
import { podGroupProtectionDefinition } from './definition.js'

const finalizer = 'scheduling.k8s.io/podgroup-protection'
/** The interval between lists of a terminating group's pods. That case is rare, so the controller polls instead of caching pods. */
const retryMs = 5_000

export const podGroupProtectionController: Controller = {
  name: podGroupProtectionDefinition.name,
  workers: 1,
  start(kit) {
    const groups = kit.watch(podGroups)
    groups.addHandler(enqueueSelf(kit.queue))
    return async (key, kit) => {
      const group = groups.cache.get(key)
      if (!group?.metadata.deletionTimestamp || !group.metadata.finalizers?.includes(finalizer)) return undefined
      const { namespace, name } = splitKey(key)
      const isActiveMember = ({ spec, status }: Pod): boolean =>
        spec?.schedulingGroup?.podGroupName === name && !isTerminalPhase(status?.phase)
      if ((await kit.client.list(pods, { namespace })).items.some(isActiveMember)) return { requeueAfterMs: retryMs }
      await removeFinalizer(kit, podGroups, group, finalizer)
      return undefined
    }
  },
}
