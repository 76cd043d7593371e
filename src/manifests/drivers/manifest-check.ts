/** Runs a check of manifests on the job pool. The caller's thread loads none of the simulator's components. */
import { availableParallelism } from 'node:os'
import type { KubeObject } from '../../api/meta/object.js'
import { acceptedReason, readAcceptedList } from '../../base/accepted.js'
import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import { object, required, string, where } from '../../base/schema.js'
import { credentialsIn } from '../../checks/masking/credentials.js'
import { SecretValues } from '../../checks/secrets.js'
import { readDocument } from '../../client/drivers/user-file.js'
import { jobsEntry } from '../../cluster/topology/entries.js'
import type { ManifestSource } from '../../config/manifest-source.js'
import { createJobPool } from '../../nodejs/job-pool.js'
import { type CheckInput, checkFailOn, runManifestCheck } from '../check.js'
import { isFindingId } from '../finding-id.js'
import type { RehearsalResult, RehearsalRun } from '../rehearsal-spec.js'
import type { AcceptedManifestFinding, ManifestResult } from '../types.js'
import { type Caller, type ManifestInputOptions, readInput } from './manifest-input.js'

export interface CheckManifestsOptions extends ManifestInputOptions {
  /** Findings that do not fail the check: a YAML file, or a list of `{id, reason}`. */
  readonly accepted?: string | readonly AcceptedManifestFinding[] | undefined
}

const acceptedEntry = object({
  id: required(where(string, "a finding's id, in the form RULE/NAMESPACE/KIND/NAME", isFindingId)),
  reason: acceptedReason,
})

/** A thread that waits for the slowest seed is needed again to shorten stories, and a new one would have to load the simulator. */
const idleMs = 60_000

/** The result and the errors are masked. `secrets` learns the input's Secrets, for what the caller prints beside them. */
export async function checkManifestSource(
  source: ManifestSource,
  options: CheckManifestsOptions,
  caller: Caller,
  secrets = new SecretValues(),
): Promise<ManifestResult> {
  const { namespace, kubernetesVersion, seed, seeds, steps, shrink, failOn, onProgress, signal } = options
  const concurrency = availableParallelism()
  const pool = createJobPool({ entry: jobsEntry, threadsMax: concurrency, idleMs })
  // Each run gets its own signal, because Node warns about more than ten listeners on the caller's.
  const execute = (spec: RehearsalRun): Promise<RehearsalResult> =>
    pool.run<RehearsalResult>('simulate', spec, signal && AbortSignal.any([signal])).catch((cause: unknown) => {
      if (codeOf(cause) !== undefined) throw cause
      throw new CodedError('Internal', `Seed ${spec.seed} ended without a result: ${messageOf(cause)}`, { cause })
    })
  try {
    signal?.throwIfAborted()
    checkFailOn(failOn ?? [], caller.nameOf('failOn'))
    const accepted = await readAcceptedList(options.accepted ?? [], readDocument, acceptedEntry)
    learnChartValues(
      secrets,
      [options.set, options.setString, options.upgradeSet].flatMap((pairs) => pairs ?? []),
    )
    const input = await readInput(source, options, caller)
    for (const object of objectsOf(input)) secrets.learn(object)
    const settings = { namespace, kubernetesVersion, seed, seeds, steps, shrink, failOn }
    return secrets.maskData(await runManifestCheck({ ...input, ...settings, accepted, execute, concurrency, onProgress }))
  } catch (error) {
    throw signal?.aborted ? new CodedError('Aborted', 'The check was aborted', { cause: signal.reason }) : secrets.maskError(error)
  } finally {
    await pool.close()
  }
}

/** A chart that fails to render has made no Secret yet, but its error can quote a password that was meant for one. */
function learnChartValues(secrets: SecretValues, pairs: readonly string[]): void {
  for (const value of pairs.flatMap((pair) => credentialsIn(pair))) secrets.add({ secret: '', key: 'password', value, isBase64: false })
}

/** Each run of Helm generates other passwords, so both what it rendered and what it wrote count. */
function objectsOf({ manifests, upgradeTo = [], recording }: CheckInput): KubeObject[] {
  const ofHelm = [recording?.install, recording?.upgrade].flatMap((one) => (one ? [...one.rendered, ...one.requests, ...one.failures] : []))
  return [...manifests, ...upgradeTo, ...ofHelm].map(({ object }) => object)
}
