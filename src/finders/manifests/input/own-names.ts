/** Finds the object names that a chart builds from its release name. Nothing outside the chart is likely to create an object so named. */
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { isWorkload } from '../objects.js'
import { type ChartRecording, recordingsOf } from '../recording.js'
import { needsOf } from '../references.js'
import { objectsOf } from './plan.js'

/** Charts truncate long names, so only this many leading characters of the release name are searched for. */
const keptLength = 20

const neededNames = (objects: readonly KubeObject[]): string[] =>
  objects
    .filter(isWorkload)
    .flatMap(needsOf)
    .map(({ object }) => object.metadata.name)

/**
 * Returns the names that the chart's pods refer to and that depend on the release name. A fixed name can contain the release name by
 * coincidence, so names that also appear when the chart is rendered under another release name are left out.
 */
export function ownNamesOf(recording: ChartRecording | undefined): ReadonlySet<string> {
  if (!recording?.renamed) return new Set()
  const fixed = new Set(neededNames(recording.renamed))
  const needed = neededNames(objectsOf(recordingsOf(recording).flatMap(({ rendered }) => rendered)))
  return new Set(needed.filter((name) => String(name).includes(recording.name.slice(0, keptLength)) && !fixed.has(name)))
}
