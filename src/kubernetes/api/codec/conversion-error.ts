/** Errors that upstream raises while converting a decoded object to its internal type. Clients see them as decoding errors. */
import type { GroupVersionKind } from '../meta/object.js'

/**
 * Returns Go's error message, if any. The only case is a DaemonSet's deprecated template generation annotation, which must be an integer
 * (apps/v1 conversion.go).
 */
export function conversionError({ group, kind }: GroupVersionKind, object: Readonly<Record<string, unknown>>): string | undefined {
  if (group !== 'apps' || kind !== 'DaemonSet') return undefined
  const annotations = (object['metadata'] as { annotations?: Readonly<Record<string, string>> } | undefined)?.annotations
  const generation = annotations?.['deprecated.daemonset.template.generation']
  if (generation === undefined || generation === '') return undefined
  if (!/^[+-]?\d+$/.test(generation)) return `strconv.ParseInt: parsing ${JSON.stringify(generation)}: invalid syntax`
  const fits = BigInt.asIntN(64, BigInt(generation)) === BigInt(generation)
  return fits ? undefined : `strconv.ParseInt: parsing ${JSON.stringify(generation)}: value out of range`
}
