/** Turns the output of the `check` command into an object of the state. outside/ finds the resources in it, and compares them. */
import type { KubeObject } from '../api/meta/object.js'
import type { Difference } from './types.js'

const checkKind = 'Check'
export const checkId = `${checkKind} command`
/** A difference in a resource of the output is about the object 'Outside LIST', such as 'Outside buckets'. */
export const outsideKind = 'Outside'

export const isOfResource = ({ object }: Pick<Difference, 'object'>): boolean => object.startsWith(`${outsideKind} `)
export const isOfCheck = ({ object }: Pick<Difference, 'object'>): boolean => object === checkId || isOfResource({ object })

/** These fields of a difference describe it for the reader. They are no symptoms, because they can hold generated ids. */
export const labelPaths = { resource: '<resource>', original: '<duplicate of>', output: '<output>' } as const
export const isLabel = ({ path }: { readonly path: string }): boolean => Object.values<string>(labelPaths).includes(path)

/** `exit` says how the command ended, such as 'exited with code 0'. */
export function objectsOfCheck(exit: string, lines: readonly string[]): KubeObject[] {
  return [{ apiVersion: 'hunt.troupe.dev/v1', kind: checkKind, metadata: { name: 'command' }, exit, ...parsed(lines) }]
}

/** The ids of findings from earlier releases depend on `count`, and on the order of the lines. */
function parsed(lines: readonly string[]): { readonly count: number; readonly output: unknown } {
  const output = containerOf(lines.join('\n'))
  return output ? { count: Object.keys(output).length, output } : { count: lines.length, output: lines.toSorted() }
}

/** Undefined unless the text is a JSON object or array. */
export function containerOf(text: string): object | undefined {
  try {
    const value: unknown = JSON.parse(text)
    return typeof value === 'object' && value !== null ? value : undefined
  } catch {
    return undefined
  }
}
