/**
 * The scheduler's view of devices and ResourceClaims, for plugins/dynamic-resources.ts (kube-scheduler
 * plugins/dynamicresources/dra_manager.go). It combines the informer caches, the claims that the scheduler wrote and the caches do not have
 * yet, and in-flight allocations. Devices in any of these count as in use.
 */

import { type DevicesInUse, devicesInUse } from '../../api/devices/in-use.js'
import type { DeviceSelectors } from '../../api/devices/selectors.js'
import { withTaintRules } from '../../api/devices/taint-rules.js'
import { type Gates, isGateOn } from '../../api/gates/history.js'
import type { AllocationResult, DeviceClass, ResourceClaim, ResourceSlice } from '../../api/types/resource-v1.js'
import type { DeviceTaintRule } from '../../api/types/resource-v1alpha3.js'
import type { PodGroup } from '../../api/types/scheduling-v1alpha2.js'
import type { Lister } from '../../client/indexer.js'
import type { Informer } from '../../client/informer.js'
import { compareResourceVersions, keyOf } from '../../client/resources.js'
import { usableSlices } from './gated-features.js'
import { loadDeviceSelectors, loadedDeviceSelectors } from './selectors.js'

export interface DeviceLedger {
  /** Returns a promise to await before a cycle can allocate devices, or undefined if the CEL evaluator is loaded or not needed. */
  preparation(): Promise<void> | undefined
  selectors(): DeviceSelectors
  /** Returns the newest known version of a claim, by `namespace/name`. */
  claim(key: string): ResourceClaim | undefined
  claims(): readonly ResourceClaim[]
  /** Returns the slices, with the taints of DeviceTaintRules applied. */
  slices(): readonly ResourceSlice[]
  deviceClass(name: string): DeviceClass | undefined
  /** The classes that can stand for extended resources. */
  deviceClasses(): readonly DeviceClass[]
  /** Undefined unless the DRAWorkloadResourceClaims feature gate is on. */
  readonly podGroups: Lister<PodGroup> | undefined
  inUse(): DevicesInUse
  /** Returns the claim with its in-flight allocation, if it has one. */
  inFlight(uid: string): ResourceClaim | undefined
  /** Resolves once the claim has no in-flight allocation. */
  waitForInFlight(uid: string): Promise<void>
  /** Records an in-flight allocation. Until it is removed, its devices are in use and only pods of the same group can share the claim. */
  addInFlight(claim: ResourceClaim, allocation: AllocationResult): void
  /** Ends an in-flight allocation, whether it was written or abandoned. Does nothing if there is none. */
  removeInFlight(uid: string): void
  /** Records the API server's response to a write of the claim. */
  wrote(claim: ResourceClaim): void
}

export interface DeviceSources {
  readonly gates: Gates
  readonly deviceClaims: Informer<ResourceClaim>
  readonly resourceSlices: Informer<ResourceSlice>
  readonly deviceClasses: Informer<DeviceClass>
  /** Undefined if their feature gates are off. */
  readonly taintRules: Informer<DeviceTaintRule> | undefined
  readonly podGroups: Informer<PodGroup> | undefined
}

export function createDeviceLedger(sources: DeviceSources): DeviceLedger {
  const { deviceClaims, resourceSlices, deviceClasses, taintRules, podGroups, gates } = sources
  /** Written claims that are newer than the cache, by key. */
  const written = new Map<string, ResourceClaim>()
  const inFlight = new Map<string, ResourceClaim>()
  const waiting = new Map<string, (() => void)[]>()
  let known: DevicesInUse | undefined
  const changed = (): void => {
    known = undefined
  }
  const observed = (claim: ResourceClaim): void => {
    changed()
    const own = written.get(keyOf(claim))
    if (own && (own.metadata.uid !== claim.metadata.uid || !isNewer(own, claim))) written.delete(keyOf(claim))
  }
  deviceClaims.addHandler({
    add: observed,
    update: (_old, claim) => observed(claim),
    delete(claim) {
      changed()
      written.delete(keyOf(claim))
    },
  })
  let tainted: readonly ResourceSlice[] | undefined
  const invalidateSlices = (): void => {
    tainted = undefined
  }
  for (const informer of [resourceSlices, ...(taintRules ? [taintRules] : [])])
    informer.addHandler({ add: invalidateSlices, update: invalidateSlices, delete: invalidateSlices })
  const claims = () => deviceClaims.cache.list().map((claim) => written.get(keyOf(claim)) ?? claim)
  return {
    preparation: () => (resourceSlices.cache.list().length === 0 || loadedDeviceSelectors() ? undefined : loadDeviceSelectors()),
    selectors: () => loadedDeviceSelectors() ?? withoutDevices,
    claim: (key) => written.get(key) ?? deviceClaims.cache.get(key),
    claims,
    slices: () => (tainted ??= usableSlices(withTaintRules(resourceSlices.cache.list(), taintRules?.cache.list() ?? []), gates)),
    deviceClass: (name) => deviceClasses.cache.get(name),
    deviceClasses: () => (isGateOn('DRAExtendedResource', gates) ? deviceClasses.cache.list() : []),
    podGroups: podGroups?.cache,
    inUse: () => (known ??= devicesInUse([...claims(), ...inFlight.values()])),
    inFlight: (uid) => inFlight.get(uid),
    waitForInFlight: (uid) =>
      new Promise((resolve) => {
        if (inFlight.has(uid)) waiting.set(uid, [...(waiting.get(uid) ?? []), resolve])
        else resolve()
      }),
    addInFlight(claim, allocation) {
      changed()
      inFlight.set(claim.metadata.uid ?? '', { ...claim, status: { ...claim.status, allocation } })
    },
    removeInFlight(uid) {
      if (!inFlight.delete(uid)) return
      changed()
      for (const resolveWaiter of waiting.get(uid) ?? []) resolveWaiter()
      waiting.delete(uid)
    },
    wrote(claim) {
      const seen = deviceClaims.cache.get(keyOf(claim))
      // The claim was deleted, or the cache already has this version.
      if (!seen || seen.metadata.uid !== claim.metadata.uid || !isNewer(claim, seen)) return
      changed()
      written.set(keyOf(claim), claim)
    },
  }
}

/** Stands in for the CEL evaluator while there are no devices to select. */
const withoutDevices: DeviceSelectors = { choose: () => false }

const isNewer = (a: ResourceClaim, b: ResourceClaim): boolean =>
  compareResourceVersions(a.metadata.resourceVersion ?? '', b.metadata.resourceVersion ?? '') > 0
