/** Finds the values that the workload wrote. These values count as settings, even if they look like generated ids. */

import { describeObject } from '../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { isOfCheck } from './check-output.js'
import { scalarsOf } from './scalars.js'
import type { State } from './state.js'

export interface Written {
  /** Such as 'Widget default/demo'. */
  readonly object: string
  readonly path: string
  readonly text: string
}

const unwrittenKinds = ['CustomResourceDefinition', 'Event', 'Lease', 'Node', 'PersistentVolume', 'ClusterRole', 'FlowSchema']
/** Kubernetes fills these in if the workload does not. */
const defaulted = /^spec\.(clusterIP|nodeName|volumeName|ports\.\d+\.nodePort)/
const known = new WeakMap<KubeObject, Written[]>()

/**
 * Returns the scalar fields of an object that a user can set. It leaves out the status, a Secret's data, and fields that Kubernetes
 * assigns.
 */
export function settingsOf(one: KubeObject): Written[] {
  const { status: _, metadata, ...rest } = one
  const { name, labels, annotations } = metadata
  const object = describeObject(one)
  const settings =
    known.get(one) ??
    scalarsOf({ ...rest, metadata: { name, labels, annotations } })
      .filter(({ path }) => one.kind !== 'Secret' || !path.startsWith('data.'))
      .filter(({ path }) => one.apiVersion !== 'v1' || !defaulted.test(path))
      .map(({ path, value }) => ({ object, path, text: String(value) }))
  known.set(one, settings)
  return settings
}

const placeOf = ({ object, path, text }: Written): string => `${object}: ${path}: ${text}`

/** The settings of the objects that have no owner, apart from what the operator wrote. */
function writtenIn({ objects, created = [], updates = [] }: State): Written[] {
  const made = new Set(created.map(({ object }) => describeObject(object)))
  const edited = new Set(
    updates.flatMap(({ before, after }) => {
      const old = new Set(settingsOf(before).map(placeOf))
      return settingsOf(after)
        .map(placeOf)
        .filter((place) => !old.has(place))
    }),
  )
  return objects
    .filter(({ kind, metadata }) => !metadata.ownerReferences?.length && !unwrittenKinds.includes(kind))
    .flatMap(settingsOf)
    .filter((one) => !made.has(one.object) && !isOfCheck(one) && !edited.has(placeOf(one)))
}

/** Returns the values that the workload wrote identically in all the given runs, collected from all stages. */
export function workloadValuesOf([first = [], ...others]: readonly (readonly State[])[]): Written[] {
  const all = first.flatMap((state, stage) => {
    const places = others.flatMap(({ [stage]: other }) => (other ? [new Set(writtenIn(other).map(placeOf))] : []))
    return writtenIn(state).filter((one) => places.every((some) => some.has(placeOf(one))))
  })
  return [...new Set(all)]
}
