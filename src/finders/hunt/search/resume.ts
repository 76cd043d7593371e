/** Reads the result of an earlier hunt, and checks that it is of the same operator, workload and checks. */

import { digestOf } from '../../../base/digest.js'
import { CodedError } from '../../../base/errors.js'
import { isRecord } from '../../../base/records.js'
import { differingInputs } from '../../../faults/verdicts/search/shard.js'
import { sampleChangesProblem } from '../explore/point.js'
import { namedFaults, type Settings } from '../options.js'
import { migrateResult } from '../stored-result.js'
import type { HuntResult, InputDigests } from '../types.js'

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
export const fingerprintOf = (settings: Settings, inputs: unknown): string => digestOf([searchOptionsOf(settings), inputs])

export async function readEarlier(
  given: string | HuntResult,
  { fingerprints, digests }: { readonly fingerprints: readonly string[]; readonly digests: InputDigests },
  readJson: (path: string) => Promise<unknown>,
): Promise<HuntResult> {
  const earlier = typeof given === 'string' ? await readJson(given) : given
  const refusal = (problem: string): CodedError =>
    new CodedError('InvalidOption', `Cannot resume ${typeof given === 'string' ? `"${given}"` : 'the hunt'}: ${problem}`)
  if (!isResult(earlier)) throw refusal('it is not the result of a hunt')
  if (!fingerprints.includes(earlier.fingerprint ?? ''))
    throw refusal('that hunt had another command, workload or options. Only time limits, jobs, --fail-on and accepted findings may differ.')
  const changed = earlier.digests ? differingInputs([digests, earlier.digests]) : []
  if (changed.length > 0) throw refusal(`these have changed since that hunt: ${changed.join(', ')}. Start again without --resume.`)
  const problem = sampleChangesProblem(earlier.sampleChanges)
  if (problem) throw refusal(problem)
  return migrateResult(earlier)
}

export function isResult(value: unknown): value is HuntResult {
  const { points, findings } = isRecord(value) ? value : ({} as Record<string, unknown>)
  const hasLists = (finding: Record<string, unknown>): boolean =>
    ['differences', 'failures', 'timeline', 'output'].every((name) => Array.isArray(finding[name])) && isRecord(finding['plan'])
  return (
    Array.isArray(points) &&
    Array.isArray(findings) &&
    points.every((point) => isRecord(point) && typeof point['id'] === 'string' && typeof point['outcome'] === 'string') &&
    findings.every((finding) => isRecord(finding) && hasLists(finding))
  )
}
