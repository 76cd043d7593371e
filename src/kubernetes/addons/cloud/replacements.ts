/** Detects the user's own cloud-controller-manager or load balancer, to which the add-on gives way. */

import { asCheck, type Timer } from '../../../base/clock.js'
import type { Lease } from '../../api/types/coordination-v1.js'
import { customResourceDefinitions, leases } from '../../client/resources.js'
import type { ControllerKit } from '../../controllers/framework/controller.js'

/** Returns the name of the replacement while there is one. */
export type Replacement = () => string | undefined

/** A manager counts while it renews its Lease, which stays behind when it is uninstalled. As in leader election, clocks are not compared. */
export function watchOtherManager(kit: ControllerKit, changed: () => void): Replacement {
  let expiry: Timer | undefined
  function observe(lease?: Lease): void {
    const wasHeld = expiry !== undefined
    const { holderIdentity, leaseDurationSeconds = 15 } = lease?.spec ?? {}
    expiry?.cancel()
    expiry = holderIdentity
      ? kit.context.clock.after(
          Math.min(leaseDurationSeconds, 86_400) * 1000,
          () => observe(),
          asCheck("the expiry of another manager's Lease"),
        )
      : undefined
    if (wasHeld !== (expiry !== undefined)) changed()
  }
  kit
    .watch(leases, { select: { namespace: 'kube-system', fieldSelector: 'metadata.name=cloud-controller-manager' } })
    .addHandler({ add: observe, update: (_, lease) => observe(lease), delete: () => observe() })
  return () => expiry && 'another cloud-controller-manager'
}

export function watchMetalLb(kit: ControllerKit, changed: () => void): Replacement {
  const select = { fieldSelector: 'metadata.name=ipaddresspools.metallb.io', metadataOnly: true }
  const definitions = kit.watch(customResourceDefinitions, { select })
  definitions.addHandler({ add: changed, delete: changed })
  return () => (definitions.cache.size > 0 ? 'MetalLB' : undefined)
}
