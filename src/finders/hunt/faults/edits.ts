/** What a store event changed in its object, apart from times and values that differ in every run. */

import { describeObject } from '../../../faults/verdicts/invariants/cluster-state.js'
import { maskGenerated } from '../../../faults/verdicts/invariants/kubernetes/generated-values.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { createFieldReader } from '../fields.js'
import type { StoredEvent } from '../observer.js'
import type { Learned } from './fault.js'

/** Values are JSON text, and '' for an absent field. */
interface Edit {
  readonly path: string
  readonly before: string
  readonly after: string
}

export type EditReader = (event: StoredEvent) => Edit[]

/** A creation sets every field, and a deletion removes every field. */
export function createEditReader({ testbed, varying }: Learned): EditReader {
  const read = createFieldReader(testbed.settings.ignore, { exact: true })
  function fieldsOf(object: KubeObject | undefined): Map<string, string> {
    if (!object) return new Map()
    const id = describeObject(object)
    // Each reader hides some fields that an operator can choose.
    const fields = [...(testbed.read(object) ?? []), ...(read(object) ?? [])]
    return new Map(fields.map(([path, text]) => [path, varying.has(`${id}: ${path}`) ? '*' : maskGenerated(text)]))
  }
  return ({ type, object, previous }) => {
    const old = fieldsOf(previous)
    const now = fieldsOf(type === 'DELETED' ? undefined : object)
    const edits = [...new Set([...old.keys(), ...now.keys()])]
      .map((path) => ({ path, before: old.get(path) ?? '', after: now.get(path) ?? '' }))
      .filter(({ before, after }) => before !== after)
    if (type === 'MODIFIED') return edits
    return [...edits, { path: 'metadata', before: type === 'ADDED' ? '' : '{}', after: type === 'ADDED' ? '{}' : '' }]
  }
}
