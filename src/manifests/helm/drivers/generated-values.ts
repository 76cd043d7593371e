/**
 * Charts put random text, or the checksum of a generated password, in the annotations of their pods. The pods' names derive
 * from those, so a seed would not replay. This gives such values placeholders that are the same in each check.
 */
import type { KubeObject } from '../../../api/meta/object.js'
import { grouped } from '../../../base/lists.js'
import { isWorkload, podMetadataOf } from '../../objects.js'

/** Kubernetes and the simulator read these. */
const reservedKey = /(^|\.)(kubernetes\.io|k8s\.io|troupe\.dev)\//

interface PodAnnotation {
  /** The same in every version of its workload. */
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
 * Changes the `written` objects in place. A value is generated if the `input`, which was rendered separately, has another. Equal values
 * stay equal and the others stay different, so an upgrade rolls out the same workloads.
 */
export function pinGeneratedValues(written: readonly KubeObject[], input: readonly KubeObject[]): void {
  const given = grouped(input.flatMap(podAnnotationsOf), ({ place }) => place)
  const generated = written.flatMap(podAnnotationsOf).filter(({ place, value }) => given.get(place)?.every((one) => one.value !== value))
  const values = [...new Set(generated.map(({ value }) => value))]
  for (const { value, set } of generated) set(`generated-${values.indexOf(value) + 1}`)
}
