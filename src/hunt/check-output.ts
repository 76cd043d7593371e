/** Turns the output of the `check` command into objects, which are compared like those of the API. */
import type { KubeObject } from '../api/meta/object.js'
import type { Difference } from './types.js'

const checkKind = 'Check'
export const isOfCheck = ({ object }: Pick<Difference, 'object'>): boolean => object === `${checkKind} command`

/** `exit` says how the command ended, such as 'exited with code 0'. */
export function objectsOfCheck(exit: string, lines: readonly string[]): KubeObject[] {
  return [{ apiVersion: 'hunt.troupe.dev/v1', kind: checkKind, metadata: { name: 'command' }, exit, ...parsed(lines) }]
}

/** The items themselves may be generated ids, so their number is compared too. */
function parsed(lines: readonly string[]): { readonly count: number; readonly output: unknown } {
  try {
    const output: unknown = JSON.parse(lines.join('\n'))
    if (typeof output === 'object' && output !== null) return { count: Object.keys(output).length, output }
  } catch {
    // It is plain text.
  }
  return { count: lines.length, output: lines.toSorted() }
}
