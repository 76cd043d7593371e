/** Reads the result of an earlier hunt, and checks that it is of the same operator, workload and checks. */

import { digestOf } from '../../../base/digest.js'
import { CodedError } from '../../../base/errors.js'
import { withoutPasswords } from '../../../faults/verdicts/masking/without-passwords.js'
import { differingInputs } from '../../../faults/verdicts/search/shard.js'
import { sampleChangesProblem } from '../explore/point.js'
import { namedFaults, type Settings } from '../options.js'
import { readHuntResult, unknownHarms } from '../stored-result.js'
import type { Finding, HuntResult, InputDigests, PointResult } from '../types.js'
import { canGive } from './finding-id.js'

/** The options that change only how long a hunt takes, or how it reports. A project counts through its sample. */
const free: readonly (keyof Settings)[] = [
  ...(['budgetMs', 'settleMs', 'recoveryMs', 'repairTimeoutMs', 'timeoutMs', 'resetTimeoutMs', 'installTimeoutMs'] as const),
  ...(['jobs', 'shrink', 'resume', 'signal', 'setup', 'onCluster', 'onProgress', 'onResult'] as const),
  ...(['accepted', 'failOn', 'allowPartial', 'project', 'onProject', 'learning', 'learnOnly'] as const),
]

/** Results that were saved before these faults became defaults can still be resumed. */
const laterDefaults: Settings['faults'] = ['slow-response', 'stale-read', 'late-collection']

/** The options that decide what a hunt tests, by name. */
export function searchOptionsOf(settings: Settings): [string, unknown][] {
  const { name: _, startTimeoutMs: __, ...cluster } = settings.cluster ?? {}
  const faults = namedFaults(settings).length > 0 ? settings.faults : settings.faults.filter((fault) => !laterDefaults.includes(fault))
  const options = Object.entries({ ...settings, faults, cluster }).filter(([name]) => !free.some((one) => one === name))
  return options.sort(([a], [b]) => a.localeCompare(b, 'en'))
}

/** `inputs` is the content of the workload's file and the sample. Saved results hold this digest, so what it covers must not change. */
export const fingerprintOf = (settings: Settings, inputs: unknown): string =>
  digestOf(withoutPasswords([searchOptionsOf(settings), inputs]))

const unknownInputs = 'An earlier release saved the resumed result, so hunt cannot tell whether the operator or its manifests have changed.'

/** The hunt that wants to resume another. `inputs` is as for fingerprintOf(). */
interface Resuming {
  readonly settings: Settings
  readonly inputs: unknown
  readonly digests: InputDigests
  /** Up to 0.5.0, the fingerprint and the digests covered passwords too. */
  readonly digestsWithPasswords: () => Promise<InputDigests>
}

/**
 * Returns the earlier result, and notes on what the release that saved it did not record. Throws 'InvalidOption' if it is not the result of
 * a hunt, or that hunt had other options or inputs.
 */
export async function readEarlier(
  given: string | HuntResult,
  { settings, inputs, digests, digestsWithPasswords }: Resuming,
  readJson: (path: string) => Promise<unknown>,
): Promise<{ readonly result: HuntResult; readonly notes: readonly string[] }> {
  const earlier = readHuntResult(typeof given === 'string' ? await readJson(given) : given)
  const refusal = (problem: string): CodedError =>
    new CodedError('InvalidOption', `Cannot resume ${typeof given === 'string' ? `"${given}"` : 'the hunt'}: ${problem}`)
  if (!earlier) throw refusal('it is not the result of a hunt')
  // The command of 0.2.0 always passed a number of nodes.
  const withNodes = { ...settings, cluster: { nodes: 1, ...settings.cluster } }
  const fingerprints = [settings, withNodes].flatMap((one) => [fingerprintOf(one, inputs), digestOf([searchOptionsOf(one), inputs])])
  if (!fingerprints.some((one) => one === earlier.fingerprint))
    throw refusal('that hunt had another command, workload or options. Only time limits, jobs, --fail-on and accepted findings may differ.')
  const changedFrom = (own: InputDigests): string[] => (earlier.digests ? differingInputs([own, earlier.digests]) : [])
  const changed = changedFrom(digests)
  if (changed.length > 0 && changedFrom(await digestsWithPasswords()).length > 0)
    throw refusal(`these have changed since that hunt: ${changed.join(', ')}. Start again without --resume.`)
  const problem = sampleChangesProblem(earlier.sampleChanges)
  if (problem) throw refusal(problem)
  const points = earlier.points.filter((point) => !isMisfiled(point, earlier.findings))
  const notes = [...(earlier.digests ? [] : [unknownInputs]), ...(earlier.notes.includes(unknownHarms) ? [unknownHarms] : [])]
  return { result: { ...earlier, points }, notes }
}

/** Version 0.1.0 put points of any fault into one finding. Such a point is tested again, because accepting that id must not cover it. */
function isMisfiled(point: PointResult, findings: readonly Finding[]): boolean {
  const finding = findings[(point.finding ?? 0) - 1]
  if (!finding) return false
  const { id, aliases = [], partIds = [] } = finding
  return ![id, ...aliases, ...partIds].some((one) => canGive(point.fault, one))
}
