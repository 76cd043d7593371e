/** The device taint eviction controller deletes pods whose allocated devices have NoExecute taints that their claims do not tolerate. */

import { isGroup } from '../../api/devices/pod-claims.js'
import { isGateOn } from '../../api/gates/history.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { ResourceClaim, ResourceSlice } from '../../api/types/resource-v1.js'
import { because } from '../../client/causes.js'
import { keyOf, pods as podsResource, resourceClaims, resourceSlices } from '../../client/resources.js'
import type { Controller } from '../framework/controller.js'
import { keysOfGroup } from '../framework/pods.js'
import { createTimedEviction } from '../framework/timed-eviction.js'
import { deviceTaintEvictionDefinition } from './definition.js'
import { deviceEviction, type Observed } from './reconcile.js'
import { watchTaintRules } from './rules.js'

const disruption = { reason: 'DeletionByDeviceTaintManager', message: 'Device Taint manager: deleting due to NoExecute taint' }

const { name } = deviceTaintEvictionDefinition
const poolKey = (driver: string, pool: string): string => `${driver}/${pool}`

export const deviceTaintEvictionController: Controller = {
  name,
  workers: 8,
  start(kit) {
    const { gatesOn = [] } = kit.settings
    const withGroups = gatesOn.includes('DRAWorkloadResourceClaims')
    const pods = kit.watch(podsResource, {
      trim(pod) {
        const { nodeName, resourceClaims, schedulingGroup } = pod.spec ?? {}
        const { resourceClaimStatuses } = pod.status ?? {}
        pod.spec = { containers: [], nodeName, resourceClaims, schedulingGroup }
        pod.status = { resourceClaimStatuses }
      },
      indexes: { group: keysOfGroup },
    })
    const claims = kit.watch(resourceClaims, {
      indexes: { pool: ({ status }) => (status?.allocation?.devices?.results ?? []).map(({ driver, pool }) => poolKey(driver, pool)) },
    })
    const slices = kit.watch(resourceSlices, { indexes: { pool: ({ spec }) => [poolKey(spec.driver, spec.pool.name)] } })
    const evict = createTimedEviction(pods, {
      eventReason: 'DeviceTaintManagerEviction',
      messages: () => ({ marked: 'Marking for deletion', cancelled: 'Cancelling deletion' }),
      disruption,
    })
    const enqueuePod = (pod: Pod): void => {
      if (pod.spec?.resourceClaims && pod.spec.nodeName) kit.queue.add(keyOf(pod))
    }
    const claimChanged = ({ metadata, status }: ResourceClaim): void => {
      for (const user of status?.reservedFor ?? []) {
        const key = `${metadata.namespace}/${user.name}`
        if (!user.apiGroup && user.resource === 'pods') kit.queue.add(key)
        else if (withGroups && isGroup(user)) for (const pod of pods.cache.byIndex('group', key)) kit.queue.add(keyOf(pod))
      }
    }
    const poolChanged = ({ spec }: ResourceSlice): void => {
      for (const claim of claims.cache.byIndex('pool', poolKey(spec.driver, spec.pool.name))) claimChanged(claim)
    }
    pods.addHandler({ add: enqueuePod, update: (_old, pod) => enqueuePod(pod), delete: (pod) => kit.queue.add(keyOf(pod)) })
    claims.addHandler({
      add: claimChanged,
      update(old, claim) {
        claimChanged(old)
        claimChanged(claim)
      },
      delete: claimChanged,
    })
    slices.addHandler({ add: poolChanged, update: (_old, slice) => poolChanged(slice), delete: poolChanged })
    const cached: Omit<Observed, 'rules'> = {
      claim: (key) => claims.cache.get(key),
      withGroups,
      slices: (driver, pool) => slices.cache.byIndex('pool', poolKey(driver, pool)),
    }
    const rules = isGateOn('DRADeviceTaintRules', kit.settings)
      ? watchTaintRules(kit, { name, pods, claims, slices, observed: cached, changed: () => claims.cache.list().forEach(claimChanged) })
      : undefined
    const observed = { ...cached, rules: () => rules?.evicting() ?? [] }

    return async (key, kit) => {
      const ruleResult = rules?.reconcile(key, kit.client)
      if (ruleResult) return ruleResult
      const pod = pods.cache.get(key)
      const eviction = pod && !pod.metadata.deletionTimestamp ? deviceEviction(pod, observed) : undefined
      const result = await evict(because(kit, 'it did not tolerate a taint of its device'), key, eviction?.at)
      if (eviction) rules?.recordEviction(eviction, !result)
      return result
    }
  },
}
