/** A data directory cannot move to or from oci. So that a start does not fail for that reason, the other runtime gets one beside it. */
import { CodedError } from '../base/errors.js'

/** The directory to start in after `error`, which a start in `dataDir` has thrown. Undefined if another directory would not help. */
export function dataDirBeside(dataDir: string, error: unknown): string | undefined {
  const { stored, alternative } = Object(error instanceof CodedError && error.details) as { stored?: string; alternative?: string }
  if (!stored || !alternative) return undefined
  const beside = `${dataDir}.${alternative}`
  if (error instanceof CodedError && error.code === 'RuntimeUnavailable') process.stderr.write(`Warning: ${error.message}\n`)
  process.stderr.write(
    `Warning: "${dataDir}" has the cluster's data for the ${stored} runtime, and stays as it is. This start uses separate data and options in ` +
      `"${beside}". To return, stop the cluster and start it with --runtime ${stored}.\n`,
  )
  return beside
}
