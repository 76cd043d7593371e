/** The `runtime` option: a preference list, narrowed by the runtime that the data directory already has. */
import { CodedError } from '../base/errors.js'

export type RuntimeName = 'oci' | 'process' | 'sim'

/** A runtime, or several in order of preference: `['oci', 'process']` or `'oci,process'`. `auto` is the same as no value. */
export type RuntimePreference = RuntimeName | 'auto' | `${RuntimeName},${string}` | readonly RuntimeName[]

/** The runtime that a cluster uses. */
export interface ClusterRuntime {
  /** The runtime that was chosen from the `runtime` option. */
  readonly name: RuntimeName
  /** Such as "crun, rootless". */
  readonly detail: string
  /** What does not work on it, on this machine. */
  readonly lacks: readonly string[]
  /** Why a runtime earlier in the preference list was passed over. */
  readonly skipped?: string
  /** A shell command that installs or enables what is missing. */
  readonly fix?: string
}

const isName = (name: unknown): name is RuntimeName => name === 'oci' || name === 'process' || name === 'sim'

function invalid(message: string, details: object = {}): CodedError {
  return new CodedError('InvalidOption', `Cannot start a cluster: ${message}`, { details: { option: 'runtime', ...details } })
}

/** Empty for no preference. Throws InvalidOption. */
export function parseRuntimes(preference: RuntimePreference = 'auto'): readonly RuntimeName[] {
  if (preference === 'auto') return []
  const names: unknown = typeof preference === 'string' ? preference.split(',').map((name) => name.trim()) : preference
  if (Array.isArray(names) && names.length && names.every(isName)) return names
  throw invalid(`runtime is ${JSON.stringify(preference)}, it must be 'oci', 'process', 'sim', a list of these, or 'auto'`)
}

/**
 * The runtimes to try, in order. A data directory never moves to or from oci, because its Service addresses and the owners of its
 * volumes' files would be wrong. `stored` is 'unknown' for a store without a record, such as a restored snapshot.
 */
export function candidateRuntimes(wanted: readonly RuntimeName[], stored: RuntimeName | 'unknown' | undefined): readonly RuntimeName[] {
  if (!wanted.length) return [stored === 'oci' ? 'oci' : 'process']
  if (stored === undefined) return wanted
  if (stored !== 'unknown' && wanted.includes(stored)) return [stored]
  const others = wanted.filter((name) => name !== 'oci')
  if (stored !== 'oci' && others.length) return others
  if (stored === 'unknown') return wanted
  throw invalid(
    `its data directory uses the ${stored} runtime and cannot change to ${wanted.join(' or ')}. Use another --name or --data-dir, or delete it with "troupe delete".`,
    { stored, alternative: wanted[0] },
  )
}
