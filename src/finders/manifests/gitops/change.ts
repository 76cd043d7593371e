/**
 * Checks one application. If the application exists in the base revision, this also checks the upgrade from that revision, and marks the
 * findings that the base revision already had.
 */

import { codeOf, messageOf } from '../../../base/errors.js'
import { YamlError } from '../../../kubernetes/api/codec/yaml.js'
import { ruleAndObjectId } from '../finding-id.js'
import type { CheckInput } from '../input/gitops.js'
import { isOpen } from '../report/findings.js'
import type { ManifestFinding, ManifestResult } from '../types.js'
import { withRunsOf } from './combine.js'

export interface Change {
  current(): Promise<CheckInput>
  /**
   * Loads the base revision by itself (`previous`), and with the upgrade to the current revision (`upgrade`). Absent for a new application,
   * and in a check without a base revision.
   */
  readonly base?: { previous(): Promise<CheckInput>; readonly upgrade: (() => Promise<CheckInput>) | undefined } | undefined
  /** Returns an explanation if the finding may be caused by a value that the check had to guess. */
  doubtOf?(finding: ManifestFinding): string | undefined
}

/**
 * Checks an input. `excused` has the ids of further findings that must not fail the check. Runs are cached, so a second call for the same
 * input is quick.
 */
export type Check = (input: CheckInput, excused?: readonly string[]) => Promise<ManifestResult>

/** Whether an error was caused by the user's input, as opposed to a bug in Troupe or an aborted check. */
export const isAboutInput = (error: unknown): boolean =>
  error instanceof YamlError || ['InvalidManifest', 'FileUnusable'].includes(codeOf(error) ?? '')

export function ignoreInput(error: unknown): undefined {
  if (!isAboutInput(error)) throw error
  return undefined
}

/** An id without a cause names only a rule and an object, so the fields are compared too. */
const isSame = (a: ManifestFinding, b: ManifestFinding): boolean => a.id === b.id && (a.id !== ruleAndObjectId(a) || a.field === b.field)

/**
 * Checks the current revision and the upgrade to it. In an inconclusive result, the first line of `notChecked` is the reason. Rejects if
 * the current revision cannot be checked.
 */
export async function checkChange({ current, base, doubtOf }: Change, check: Check): Promise<ManifestResult> {
  const checked = async (load: () => Promise<CheckInput>): Promise<Checked> => {
    const input = await load()
    const result = await check(input)
    const ids = result.findings.map(({ id }) => id)
    return { result, withoutFindings: async () => (result.outcome === 'failed' ? check(input, ids) : result) }
  }
  const skipped = base && !base.upgrade ? ['the upgrade from the base revision, because another release replaces that one'] : []
  const optional = (load: () => Promise<CheckInput>, what: string): Promise<Checked | undefined> =>
    checked(load).catch((error: unknown) => {
      if (!isAboutInput(error)) throw error
      skipped.push(`${what}: ${messageOf(error)}`)
      return undefined
    })
  const [now, upgraded] = await allEnded(checked(current), base?.upgrade && optional(base.upgrade, 'the upgrade from the base revision'))
  const needsBase = base && [now, upgraded].some((one) => one?.result.outcome !== 'passed')
  const before = needsBase ? await optional(base.previous, 'the base revision') : undefined
  const wasThere = (finding: ManifestFinding): boolean => before?.result.findings.some((one) => isSame(one, finding)) === true
  // An invalid object is also refused in the upgrade. That is the same problem, so it is not reported a second time.
  const isInvalid = (finding: ManifestFinding): boolean =>
    now.result.findings.some((one) => `upgrade-${ruleAndObjectId(one)}` === ruleAndObjectId(finding) && one.field === finding.field)
  const isOfUpgrade = (finding: ManifestFinding): boolean =>
    !(finding.rule === 'upgrade-refused' && isInvalid(finding)) &&
    !wasThere(finding) &&
    !now.result.findings.some((one) => isSame(one, finding))
  const runs = withRunsOf([
    now.result,
    ...(upgraded ? [{ ...upgraded.result, findings: upgraded.result.findings.filter(isOfUpgrade), notes: [] }] : []),
  ])
  const doubts = runs.findings.filter(isOpen).flatMap((finding) => doubtOf?.(finding) ?? [])
  const findings = runs.findings
    .filter((finding) => !isOpen(finding) || doubtOf?.(finding) === undefined)
    .map((finding) => (wasThere(finding) ? { ...finding, isInBase: true } : finding))
  const upgradeGaps = (await gapOf(upgraded)).map((gap) => `in the upgrade from the base revision: ${gap}`)
  const isUpgraded = upgraded !== undefined && upgradeGaps.length === 0
  const isFailed = findings.some(isOpen)
  // If the base revision passes, the upgrade from it must be checked. A broken base revision must not block the change that repairs it.
  const lacksUpgrade = base?.upgrade && !upgraded && before?.result.outcome === 'passed'
  const gaps = isFailed ? [] : [...doubts, ...(await gapsOf(now, upgraded, before)), ...(lacksUpgrade ? skipped : [])]
  return {
    ...now.result,
    ...runs,
    ...(upgraded?.result.objects && { objects: upgraded.result.objects }),
    findings,
    outcome: isFailed ? 'failed' : gaps.length > 0 ? 'inconclusive' : 'passed',
    checked: [...now.result.checked, ...(isUpgraded ? ['the upgrade from the base revision'] : [])],
    notChecked: [...new Set([...gaps, ...doubts, ...skipped, ...upgradeGaps, ...now.result.notChecked])],
  }
}

/** Like Promise.all(), but it rejects only when both have ended, so that no task outlives the files that it uses. */
export async function allEnded<A, B>(a: A | Promise<A>, b: B | Promise<B>): Promise<[A, B]> {
  await Promise.allSettled([a, b])
  return [await a, await b]
}

interface Checked {
  readonly result: ManifestResult
  /** The result with all findings excused. It shows whether the runs would otherwise have had enough evidence for a pass. */
  withoutFindings(): Promise<ManifestResult>
}

async function gapOf(one: Checked | undefined): Promise<string[]> {
  const result = await one?.withoutFindings()
  return result?.outcome === 'inconclusive' ? result.notChecked.slice(0, 1) : []
}

/**
 * Returns the gaps, which are the reasons other than findings why the check cannot pass. It ignores a gap that a failing base revision has
 * too, and a gap in the upgrade from a base revision that cannot be installed.
 */
async function gapsOf(now: Checked, upgraded: Checked | undefined, before: Checked | undefined): Promise<string[]> {
  const known = before?.result.outcome === 'failed' ? await gapOf(before) : []
  const canBeUpgraded = !before?.result.findings.some(({ rule }) => rule === 'refused' || rule === 'helm-failed' || rule === 'never-ready')
  return [...(await gapOf(now)), ...(canBeUpgraded ? await gapOf(upgraded) : [])].filter((gap) => !known.includes(gap))
}
