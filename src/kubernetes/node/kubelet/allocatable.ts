/** A node's capacity, and the part of it that pods may request (pkg/kubelet/cm/node_container_manager_linux.go). */

import { getOwn } from '../../../base/records.js'
import { Quantity } from '../../api/meta/quantity.js'
import type { RuntimeInfo } from '../runtime/runtime.js'
import type { KubeletConfig } from './config.js'

type ResourceList = Readonly<Record<string, string>>

export const evictionSignals = { memory: 'memory.available', 'ephemeral-storage': 'nodefs.available' } as const

/** Returns the node's capacity. It is the machine's resources, except for those that the configuration overrides. */
export function capacityOf({ capacity = {}, maxPods = 110, podsPerCore }: KubeletConfig, info: RuntimeInfo | undefined): ResourceList {
  const ki = (bytes: number) => Quantity.of(BigInt(Math.floor(bytes / 1024)) * 1024n, 'BinarySI').toString()
  const cpu = capacity['cpu'] ?? String(info?.cpus ?? 1)
  return {
    cpu,
    'ephemeral-storage': ki(info?.ephemeralBytes ?? 0),
    memory: ki(info?.memoryBytes ?? 0),
    pods: String(podsPerCore ? Math.min(maxPods, podsPerCore * Number(Quantity.parse(cpu).value())) : maxPods),
    ...Object.fromEntries(Object.entries(capacity).map(([name, text]) => [name, Quantity.parse(text).toString()])),
  }
}

/** The sum of --system-reserved and --kube-reserved. */
export function reservedOf({ systemReserved, kubeReserved }: KubeletConfig, resource: string): Quantity {
  return Quantity.parse(getOwn(systemReserved, resource) ?? 0).add(Quantity.parse(getOwn(kubeReserved, resource) ?? 0))
}

/** The hard eviction threshold of a resource, or zero. */
export function thresholdOf({ evictionHard }: KubeletConfig, resource: string, capacity: number): Quantity {
  const signal = getOwn(evictionSignals, resource)
  const threshold = (signal && evictionHard?.[signal]) ?? '0'
  if (!threshold.endsWith('%')) return Quantity.parse(threshold)
  // Upstream keeps the fraction as a float32, which shows in the last digits of the result.
  const fraction = Math.fround(Math.fround(Number.parseFloat(threshold)) / 100)
  return Quantity.of(Math.floor(capacity * fraction), 'BinarySI')
}

const withheldOf = (config: KubeletConfig, resource: string, capacity: Quantity): Quantity =>
  reservedOf(config, resource).add(thresholdOf(config, resource, capacity.toNumber()))

export function allocatableOf(config: KubeletConfig, capacity: ResourceList): ResourceList {
  if (!config.systemReserved && !config.kubeReserved && !config.evictionHard) return capacity
  const remainder = (resource: string, total: Quantity): string => {
    const rest = total.sub(withheldOf(config, resource, total))
    // Write the quantity as the API server stores it: rounded up to thousandths, and in canonical form. Any other form would look like a
    // change at each update of the node's status.
    return rest.sign() > 0 ? Quantity.parse(Quantity.ofMilli(rest.milliValue(), rest.format).toString()).toString() : '0'
  }
  return Object.fromEntries(Object.entries(capacity).map(([resource, text]) => [resource, remainder(resource, Quantity.parse(text))]))
}

/**
 * Returns an error message if the reservations and the eviction threshold of a resource together exceed its capacity. A threshold without a
 * reservation may exceed the capacity, which only puts the node under pressure.
 */
export function reservationProblem(config: KubeletConfig, info: RuntimeInfo | undefined): string | undefined {
  if (!info || !(config.systemReserved || config.kubeReserved)) return undefined
  for (const [resource, text] of Object.entries(capacityOf(config, info))) {
    const capacity = Quantity.parse(text)
    const withheld = withheldOf(config, resource, capacity)
    if (!reservedOf(config, resource).isZero() && withheld.cmp(capacity) > 0)
      return `system-reserved, kube-reserved and eviction-hard reserve ${withheld} of ${resource}, but the node's capacity is ${capacity}`
  }
  return undefined
}
