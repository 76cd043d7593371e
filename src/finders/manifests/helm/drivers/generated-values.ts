/**
 * Charts put random text, or the checksum of a generated password, in the annotations of their pods. The pods' names derive from those
 * annotations, so a run could not be replayed from its seed. This replaces such values with placeholders that are the same in each check.
 */

import { grouped } from '../../../../base/lists.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { isWorkload, podMetadataOf } from '../../objects.js'

/** Annotations with these prefixes are never replaced, because Kubernetes and the simulator read them. */
const reservedKey = /(^|\.)(kubernetes\.io|k8s\.io|troupe\.dev)\//

interface PodAnnotation {
  /** Identifies the annotation across renderings: the workload's kind and name, and the annotation's key. */
  readonly place: string
  readonly value: string
  set(value: string): void
}

function podAnnotationsOf(object: KubeObject): PodAnnotation[] {
  if (!isWorkload(object) || object.kind === 'Pod') return []
  const annotations = podMetadataOf(object).annotations ?? {}
  return Object.entries(annotations)
    .filter(([key]) => !reservedKey.test(key))
    .map(([key, value]) => ({
      place: `${object.kind} ${object.metadata.name} ${key}`,
      value,
      set: (placeholder) => void Object.assign(annotations, { [key]: placeholder }),
    }))
}

/**
 * Replaces the random annotation values in `written`, in place. `written` and `input` come from separate renderings of the chart, and a
 * value that differs between them is random. Equal values get the same placeholder and different values get different ones, so an upgrade
 * still rolls out the same workloads.
 */
export function pinGeneratedValues(written: readonly KubeObject[], input: readonly KubeObject[]): void {
  const given = grouped(input.flatMap(podAnnotationsOf), ({ place }) => place)
  const generated = written.flatMap(podAnnotationsOf).filter(({ place, value }) => given.get(place)?.every((one) => one.value !== value))
  const values = [...new Set(generated.map(({ value }) => value))]
  for (const { value, set } of generated) set(`generated-${values.indexOf(value) + 1}`)
}
