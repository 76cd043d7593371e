/** Helpers for core/v1 ResourceList, used by defaulting and the QoS calculation. */
import { getOwn, put } from '../../../../base/records.js'
import { Quantity } from '../../meta/quantity.js'
import type { ResourceRequirements } from '../../types/core-v1.js'

export type ResourceList = Record<string, string>

/** Rounds quantities up to milli-units (SetDefaults_ResourceList). Invalid quantities are left for validation. */
export function roundResources(list: ResourceList | undefined): void {
  for (const [name, text] of Object.entries(list ?? {})) {
    const quantity = Quantity.tryParse(text)
    if (list && quantity && quantity.exponent < -3) put(list, name, Quantity.ofMilli(quantity.milliValue(), quantity.format).toString())
  }
}

/** Rounds both limits and requests. */
export function roundRequirements(resources: Pick<ResourceRequirements, 'limits' | 'requests'> | undefined): void {
  roundResources(resources?.limits)
  roundResources(resources?.requests)
}

/** Returns `list` with its missing entries taken from `from`. */
export function fillResources(list: ResourceList | undefined, from: ResourceList | undefined): ResourceList | undefined {
  if (!from) return list
  return { ...from, ...list }
}

/** Adds `more` to `total`, in place. */
export function addResources(total: ResourceList, more: ResourceList | undefined): void {
  for (const [name, text] of Object.entries(more ?? {})) put(total, name, quantityOf(getOwn(total, name)).add(quantityOf(text)).toString())
}

/** Sets each entry of `total` to the maximum of it and `other`'s, in place. */
export function maxResources(total: ResourceList, other: ResourceList): void {
  for (const [name, text] of Object.entries(other))
    if (getOwn(total, name) === undefined || quantityOf(text).cmp(quantityOf(getOwn(total, name))) > 0) put(total, name, text)
}

/** Parses a quantity. Returns zero if it is absent or invalid. */
export function quantityOf(text: string | undefined): Quantity {
  return Quantity.tryParse(text) ?? Quantity.zero
}
