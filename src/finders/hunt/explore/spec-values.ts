/**
 * A hunt masks uids, times and counters before it compares fields, because they differ between runs. This unmasks the ones that were copied
 * from the custom resource's spec, because those are settings and must match.
 */

import { maskGenerated } from '../../../faults/verdicts/invariants/kubernetes/generated-values.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { type FieldReader, isCounter } from '../fields.js'
import { shapedIn } from '../masks/template.js'
import { scalarsOf } from '../scalars.js'

/** Wraps `read` so that it shows the spec's values. `resources` are the versions of the custom resource in the compared snapshots. */
export function showingSpecValues(read: FieldReader, resources: readonly KubeObject[]): FieldReader {
  const settings = resources.flatMap(({ spec }) => scalarsOf(spec, 'spec'))
  const counters = settings.filter(({ path }) => isCounter(path)).map(({ value }) => String(value))
  const shaped = new Set(settings.flatMap(({ value }) => shapedIn(String(value))).map(({ text }) => text))
  const masked = [...shaped].filter((text) => maskGenerated(text) !== text)
  if (masked.length + counters.length === 0) return read
  // With a group in the pattern, split() keeps the matches, at the odd indexes.
  const pattern = new RegExp(`(${masked.map((text) => text.replace(/[.+]/g, '\\$&')).join('|') || '(?!)'})`)
  const remasked = (json: string): string =>
    json
      .split(pattern)
      .map((part, i) => (i % 2 === 1 ? part : maskGenerated(part)))
      .join('')
  return (object) => {
    const fields = read(object)
    const shown = [...(fields?.literals ?? [])].flatMap(([path, json]): [string, string][] => {
      if (pattern.test(json)) return [[path, remasked(json)]]
      return !fields?.has(path) && isCounter(path) && counters.includes(json.replaceAll('"', '')) ? [[path, json]] : []
    })
    return fields && shown.length > 0 ? Object.assign(new Map([...fields, ...shown]), fields) : fields
  }
}
