/** How every report of a check of manifests names and groups its findings. */
import { some } from '../../../faults/verdicts/report/parts.js'
import type { ManifestFinding, ManifestObject, SourceLocation } from '../types.js'

/** Whether a finding fails the check, because the user has not accepted it and the base revision does not have it. */
export const isOpen = ({ accepted, isInBase }: ManifestFinding): boolean => accepted === undefined && !isInBase

/**
 * Merges two or more 'single-replica' notes into one `shared` line, and returns the other notes as `separate`. Many workloads have one
 * replica on purpose, and their notes would hide the others.
 */
export function foldNotes<T extends ManifestFinding>(notes: readonly T[]): { readonly separate: readonly T[]; readonly shared: string[] } {
  const names = [...new Set(notes.filter(({ rule }) => rule === 'single-replica').map(({ object }) => nameOf(object)))]
  if (names.length < 2) return { separate: notes, shared: [] }
  return {
    separate: notes.filter(({ rule }) => rule !== 'single-replica'),
    shared: [`${names.length} workloads have one replica, so each has no ready pod while that is replaced: ${some(names)}.`],
  }
}

export const nameOf = ({ kind, namespace, name }: ManifestObject): string => `${kind} ${namespace && `${namespace}/`}${name}`

/**
 * Formats a location as `file:line`. A line number in the output of Helm or kustomize is written out in words, so that no editor turns it
 * into a link to the wrong line.
 */
export function placeOf({ file, line, renderedBy, sourceFile, sourceLine }: SourceLocation): string {
  if (sourceLine !== undefined) return `${sourceFile ?? file}:${sourceLine}`
  if (line === undefined) return file
  return renderedBy ? `${file} (line ${line} of ${renderedBy}'s output)` : `${file}:${line}`
}
