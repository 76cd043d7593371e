/** Finds the names that a chart builds from the name of its release. Nothing outside the chart is likely to create such an object. */
import type { KubeObject } from '../../api/meta/object.js'
import { isWorkload } from '../objects.js'
import { type ChartRecording, recordingsOf } from '../recording.js'
import { needsOf } from '../references.js'
import { objectsOf } from './plan.js'

/** Charts shorten long names, but keep this much. */
const keptLength = 20

const neededNames = (objects: readonly KubeObject[]): string[] =>
  objects
    .filter(isWorkload)
    .flatMap(needsOf)
    .map(({ object }) => object.metadata.name)

/** A name can contain the release's name by chance. The pods of a release with another name then need it too. */
export function ownNamesOf(recording: ChartRecording | undefined): ReadonlySet<string> {
  if (!recording?.renamed) return new Set()
  const fixed = new Set(neededNames(recording.renamed))
  const needed = neededNames(objectsOf(recordingsOf(recording).flatMap(({ rendered }) => rendered)))
  return new Set(needed.filter((name) => String(name).includes(recording.name.slice(0, keptLength)) && !fixed.has(name)))
}
