/**
 * Wraps the output of a hunt's --check command in a pseudo-object, so that it is compared along with the cluster's objects. The output
 * lists resources outside the cluster, such as buckets, which the code in outside/ finds and compares.
 */
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { Difference } from './types.js'

const checkKind = 'Check'
export const checkId = `${checkKind} command`
/** A difference in one of those resources is reported for an object named 'Outside LIST', such as 'Outside buckets'. */
export const outsideKind = 'Outside'

export const isOfResource = ({ object }: Pick<Difference, 'object'>): boolean => object.startsWith(`${outsideKind} `)
export const isOfCheck = ({ object }: Pick<Difference, 'object'>): boolean => object === checkId || isOfResource({ object })

/**
 * The paths of the pseudo-fields that only describe a difference to the reader. They can hold generated ids, so they are not among the
 * symptoms, which must be the same in every run.
 */
export const labelPaths = { resource: '<resource>', original: '<duplicate of>', output: '<output>' } as const
export const isLabel = ({ path }: { readonly path: string }): boolean => Object.values<string>(labelPaths).includes(path)

/** `exit` says how the command ended, such as 'exited with code 0'. */
export function objectsOfCheck(exit: string, lines: readonly string[]): KubeObject[] {
  return [{ apiVersion: 'hunt.troupe.dev/v1', kind: checkKind, metadata: { name: 'command' }, exit, ...parsed(lines) }]
}

/**
 * Parses the output as JSON, or else sorts its lines. Keep `count` and the sorting: the ids of earlier releases' findings depend on them.
 */
function parsed(lines: readonly string[]): { readonly count: number; readonly output: unknown } {
  const output = containerOf(lines.join('\n'))
  return output ? { count: Object.keys(output).length, output } : { count: lines.length, output: lines.toSorted() }
}

/** Parses a JSON object or array. Returns undefined for any other text. */
export function containerOf(text: string): object | undefined {
  try {
    const value: unknown = JSON.parse(text)
    return typeof value === 'object' && value !== null ? value : undefined
  } catch {
    return undefined
  }
}
