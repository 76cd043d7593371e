/** The options of a check, beyond those that decide how its input is read. */
import type { AcceptedManifestFinding } from '../types.js'
import type { ManifestInputOptions } from './manifest-input.js'

export interface CheckManifestsOptions extends ManifestInputOptions {
  /** Findings that do not fail the check: a YAML file, or a list of `{id, reason}`. */
  readonly accepted?: string | readonly AcceptedManifestFinding[] | undefined
  /**
   * A Git revision to compare with. Only what has changed since that revision is checked, including the upgrade from it. Findings that the
   * revision already had do not fail the check.
   */
  readonly base?: string | undefined
  /** The names of the Flux and Argo CD applications to check. Default: all. */
  readonly applications?: readonly string[] | undefined
  /** Downloads nothing. An application whose chart is not in the cache is left out. */
  readonly offline?: boolean | undefined
}
