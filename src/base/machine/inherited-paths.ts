/**
 * The paths of this machine that an older data directory keeps on its nodes. In Troupe 0.5.0 and earlier, a hostPath on the oci runtime was
 * the machine's own. The list is in state.json. It is absent only from such a directory, until its next start has looked at its objects.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { MachinePath } from '../node-mappings.js'
import { readLocation, relocate } from './data-location.js'

export const inheritedKey = 'inheritedPaths'

/** Returns the entry for the state of a directory that has none. `state` must be from before this start. */
export const initialInheritance = (state: Record<string, unknown>, hasData: boolean): Record<string, unknown> =>
  state['runtime'] === 'oci' && hasData ? {} : { [inheritedKey]: [] }

/** Undefined if they are not known yet. A path inside the directory follows it when it is moved. */
export function inheritedPathsOf(dataDirectory: string): MachinePath[] | undefined {
  const state = JSON.parse(readFileSync(join(dataDirectory, 'state.json'), 'utf8')) as { [inheritedKey]?: MachinePath[] }
  const formerPaths = readLocation(dataDirectory)?.paths ?? []
  return state[inheritedKey]?.map((one) => ({ ...one, path: relocate(one.path, dataDirectory, formerPaths) }))
}
