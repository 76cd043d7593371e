/** The `runtime` option: a preference list, narrowed by the runtime that the data directory already has. */
import { CodedError } from '../../base/errors.js'

export type RuntimeName = 'oci' | 'process' | 'sim'

/** A runtime, or several in order of preference: `['oci', 'sim']` or `'oci,sim'`. `auto` is the same as no value. */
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

function invalid(message: string): CodedError {
  return new CodedError('InvalidOption', `Cannot start a cluster: ${message}`, { details: { option: 'runtime' } })
}

/** Empty for no preference. Throws InvalidOption. */
export function parseRuntimes(preference: RuntimePreference = 'auto'): readonly RuntimeName[] {
  if (preference === 'auto') return []
  const names: unknown = typeof preference === 'string' ? preference.split(',').map((name) => name.trim()) : preference
  if (Array.isArray(names) && names.length && names.every(isName)) return names
  throw invalid(`runtime is ${JSON.stringify(preference)}, it must be 'oci', 'process', 'sim', a list of these, or 'auto'`)
}

/** What a data directory shows of its runtime. Both are undefined for a new one. */
export interface StoredRuntime {
  /** The runtime that it has run on. */
  readonly used?: RuntimeName
  /** For a restored snapshot that has not run yet: the runtime of the cluster that it came from, unless that may have been oci. */
  readonly ofSnapshot?: 'process' | 'sim'
}

/**
 * The runtimes to try, in order. A data directory keeps its runtime, because its Service addresses and the owners of its volumes' files
 * depend on it. Throws InvalidOption.
 */
export function candidateRuntimes(wanted: readonly RuntimeName[], { used, ofSnapshot }: StoredRuntime): readonly RuntimeName[] {
  if (used) {
    if (wanted.length === 0 || wanted.includes(used)) return [used]
    throw invalid(
      `its data directory uses the ${used} runtime and cannot change to ${wanted.join(' or ')}. Give --runtime ${used}, use another --name or --data-dir, or delete it with "troupe delete".`,
    )
  }
  if (!ofSnapshot) return wanted.length > 0 ? wanted : ['oci']
  if (wanted.includes(ofSnapshot)) return [ofSnapshot]
  throw invalid(`its snapshot is from a cluster on the ${ofSnapshot} runtime. Start it again with --runtime ${ofSnapshot}.`)
}
