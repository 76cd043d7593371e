/** Builds one result from the results of a repository's applications, and decides its outcome. */

import { grouped } from '../../../base/lists.js'
import { decide, type HiddenCount, type Obligation, outOfScope, unmeasured } from '../../../base/obligations.js'
import { count } from '../../../faults/verdicts/report/parts.js'
import { Acceptance, entriesFor } from '../accepted.js'
import { isOpen } from '../report/findings.js'
import { byHarm } from '../rules/catalog.js'
import type { AcceptedManifestFinding, ManifestApplication, ManifestFinding, ManifestResult } from '../types.js'

/** `result` is present if the application was checked, or has a finding that prevents that. */
export type CheckedApplication = ManifestApplication & { readonly result?: ManifestResult }

export interface Combination {
  readonly applications: readonly CheckedApplication[]
  readonly accepted: readonly AcceptedManifestFinding[]
  /** The assumptions that apply to the whole input, and not to one application. */
  readonly assumed: readonly string[]
  readonly obligations: readonly Obligation[]
  /** The revision of the `base` option. */
  readonly base: string | undefined
}

export function combine(all: Combination): ManifestResult {
  const checked = all.applications.flatMap(({ name, reason, result }) => (result ? { name, reason, result } : []))
  const results = checked.map(({ result }) => result)
  const merged = withRunsOf(results)
  // Each application was checked by itself, so an entry may have accepted a different finding in each.
  const acceptance = new Acceptance(all.accepted, distinct(merged.findings))
  const isRevoked = (finding: ManifestFinding): boolean => finding.accepted !== undefined && acceptance.reasonFor(finding) === undefined
  const reopened = merged.findings.filter((one) => isRevoked(one) && !one.isInBase).map(({ application }) => application)
  const findings = distinct(merged.findings.map((one) => (isRevoked(one) ? withoutAcceptance(one) : one)))
  const notes = distinct(merged.notes)
  // A line that several applications share is listed once, without their names. Other lines get their application's name as a prefix.
  const lines = (field: 'assumed' | 'checked' | 'notChecked'): string[] => {
    const owned = checked.flatMap(({ name, reason, result }) => result[field].flatMap((line) => (line === reason ? [] : { name, line })))
    const shared = [...grouped(owned, ({ line }) => line)].sort(([, a], [, b]) => Math.min(b.length, 2) - Math.min(a.length, 2))
    return shared.map(([line, [first, other]]) => (other || checked.length === 1 ? line : `${first?.name}: ${line}`))
  }
  const hidden = summed(results.flatMap((result) => result.hidden ?? []))
  const failures = findings.filter(isOpen).map(({ message }) => message)
  const { reasons: _, ...assessment } = decide(failures, [
    ...obligationsOf(all),
    ...all.obligations,
    ...lines('notChecked').map(outOfScope),
  ])
  return {
    ...assessment,
    checked: [...assessment.checked, ...(checked.length === 1 ? lines('checked') : [])],
    hidden,
    findings,
    notes,
    assumed: [...all.assumed, ...lines('assumed')],
    accepted: all.accepted.map((entry) => acceptance.review(entry, [...merged.findings, ...notes]) ?? unseen(entry, all.applications)),
    workloads: [...new Set(results.flatMap(({ workloads }) => workloads))],
    nodes: Math.max(0, ...results.map(({ nodes }) => nodes)),
    zones: Math.max(0, ...results.map(({ zones }) => zones)),
    seeds: [...new Set(results.flatMap(({ seeds }) => seeds))],
    timelines: merged.timelines,
    applications: all.applications.map(({ result, ...one }) => ({
      ...one,
      ...(wasRehearsed(result) && { checked: result.checked }),
      ...(reopened.includes(one.name) && { status: 'failed' as const }),
    })),
  }
}

/** An application that cannot be built has a result with its finding, and no run. */
const wasRehearsed = (result: ManifestResult | undefined): result is ManifestResult => Boolean(result?.seeds.length)

const withoutAcceptance = ({ accepted: _, ...finding }: ManifestFinding): ManifestFinding => finding

/** Concatenates the findings, notes and timelines of several results, and adjusts each finding's `timeline` index to the combined list. */
export function withRunsOf(results: readonly ManifestResult[]): Pick<ManifestResult, 'findings' | 'notes' | 'timelines'> {
  const list = (field: 'findings' | 'notes'): ManifestFinding[] =>
    results
      .flatMap((result, i) => {
        const offset = results.slice(0, i).reduce((sum, { timelines }) => sum + timelines.length, 0)
        return result[field].map((finding) => ({ ...finding, timeline: finding.timeline + offset }))
      })
      .sort(byHarm)
  return { findings: list('findings'), notes: list('notes'), timelines: results.flatMap(({ timelines }) => timelines) }
}

/** Removes duplicate findings. They arise when two applications share an object, as when two clusters use the same kustomize base. */
function distinct(findings: readonly ManifestFinding[]): ManifestFinding[] {
  const copies = grouped(findings, ({ id, field, location }) => JSON.stringify([id, field, location.file, location.line]))
  return [...copies.values()].map((same) => {
    const kept = same.find(isOpen) ?? (same[0] as ManifestFinding)
    const others = same.filter((one) => one.application !== kept.application && isOpen(one) === isOpen(kept))
    return others.length > 0 ? { ...kept, alsoIn: others.flatMap(({ application }) => application ?? []) } : kept
  })
}

function obligationsOf({ applications, base }: Combination): Obligation[] {
  const withStatus = (...statuses: ManifestApplication['status'][]): CheckedApplication[] =>
    applications.filter(({ status }) => statuses.includes(status))
  const checked = applications.filter(({ result }) => wasRehearsed(result))
  const pods = checked.flatMap(({ result }) => result?.workloads ?? []).length
  const unchanged = withStatus('unchanged').length
  const compared =
    base === undefined ? [] : [{ measured: 1, met: `the differences from ${base}; ${count(unchanged, 'application')} had none`, unmet: '' }]
  return [
    ...withStatus('inconclusive').map(({ name, reason }) => unmeasured(`${name}: ${reason}`)),
    ...withStatus('left-out').map(({ name, reason }) => unmeasured(`${name}: ${reason}`)),
    ...(withStatus('left-out').length > 0
      ? [outOfScope('an application that is left out prevents a pass, unless you exclude it by name')]
      : []),
    ...compared,
    {
      measured: checked.length,
      met: count(checked.length, 'application'),
      unmet: 'no application was checked',
      optional: base !== undefined,
    },
    ...(base === undefined && checked.length > 0 ? [{ measured: pods, unmet: 'no pod of the input ever ran' }] : []),
    ...withStatus('removed').map(({ name }) => outOfScope(`${name}: the deletion of this application, which only ${base} has`)),
  ]
}

/** The result for an entry that matches nothing. */
function unseen(entry: AcceptedManifestFinding, applications: readonly CheckedApplication[]): ManifestResult['accepted'][number] {
  const gaps = applications.map(({ name, result }) => {
    const [own] = entriesFor(name, [entry])
    return result ? result.accepted.find(({ id }) => id === own?.id)?.gap : 'some applications were not checked'
  })
  const gap = gaps.find(Boolean)
  return gap ? { ...entry, status: 'untested', gap } : { ...entry, status: 'stale' }
}

const summed = (counts: readonly HiddenCount[]): HiddenCount[] =>
  [...grouped(counts, ({ filter }) => filter).values()].map((all) => ({
    ...(all[0] as HiddenCount),
    count: all.reduce((sum, one) => sum + one.count, 0),
    examples: all.flatMap(({ examples }) => examples).slice(0, 5),
  }))
