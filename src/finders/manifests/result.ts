/** Builds the result of a check of manifests from its runs, and decides its outcome. */

import { zoneLabel } from '../../base/cluster-names.js'
import { decide, type Obligation, outOfScope, unmeasured } from '../../base/obligations.js'
import { formatPath } from '../../base/schema.js'
import { hiddenLine, highestCounts } from '../../faults/verdicts/hidden.js'
import { describeObject } from '../../faults/verdicts/invariants/cluster-state.js'
import { count, some } from '../../faults/verdicts/report/parts.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import type { Acceptance } from './accepted.js'
import { findingId } from './finding-id.js'
import { type Assumption, Assumptions } from './input/assumptions.js'
import type { Prepared } from './input/prepare.js'
import type { InputRemarks } from './input/remarks.js'
import { isWorkload, replicasOf, valueAt } from './objects.js'
import { type LaterStep, laterSteps } from './recording.js'
import { byHarm, type ManifestRule } from './rules/catalog.js'
import type { Trial, Witness } from './shorten.js'
import { isLater, kindOfStep, nameSteps, type StepKind, selects } from './steps.js'
import type { AcceptedManifestFinding, ManifestFinding, ManifestResult, PodTimeline } from './types.js'

/** Everything that a check has run and seen. */
interface Search {
  readonly prepared: Prepared
  /** The selected steps. */
  readonly steps: readonly string[]
  /** One run for each seed. */
  readonly trials: readonly Trial[]
  /** The runs for the later steps of a chart: the upgrade to the same chart, the rollback and the uninstall. */
  readonly laterTrials: readonly Trial[]
  /** For each finding or note, the run to show. */
  readonly witnesses: readonly Witness[]
  readonly accepted: readonly AcceptedManifestFinding[]
  readonly acceptance: Acceptance
  readonly remarks: InputRemarks
  readonly failOn: readonly ManifestRule[]
  /** The steps, or kinds of step, that the user asked for. */
  readonly named: readonly string[]
  readonly mayHaveNoPods: boolean
  /** Whether the seeds include all those that a check runs by default. */
  readonly isDefaultSearch: boolean
}

export function resultOf(search: Search): ManifestResult {
  const { prepared, trials, laterTrials, witnesses, remarks, failOn } = search
  const { spec } = prepared
  const shownTrials = [...trials.slice(0, 1), ...witnesses.map(({ trial }) => trial)]
  const timelines = [...new Set(shownTrials.map(({ report }) => report.timeline))]
  const isNote = ({ sighting }: Witness): boolean => sighting.isNote && !failOn.includes(sighting.rule)
  const listOf = (chosen: readonly Witness[]): ManifestFinding[] => chosen.map((one) => findingOf(one, search, timelines)).sort(byHarm)
  const findings = listOf(witnesses.filter((one) => !isNote(one)))
  const notes = listOf(witnesses.filter(isNote))
  const failures = findings.filter((one) => one.accepted === undefined).map(({ message }) => message)
  const hidden = highestCounts([...trials, ...laterTrials].flatMap(({ report }) => report.hidden ?? []))
  const assumed = new Assumptions()
  const ofRuns = [...trials.slice(0, 1), ...laterTrials].flatMap(({ report }) => (report.assumptions ?? []) as readonly Assumption[])
  for (const { filter, sentence, subject } of [...prepared.assumed, ...ofRuns]) assumed.assume(filter, sentence, subject)
  const { reasons: _, ...assessment } = decide(failures, [...obligationsOf(search), ...unmetNamedSteps(search), ...hiddenLine(hidden)])
  return {
    ...assessment,
    // The assumptions are added to `hidden` only here, after decide(), because the text report already lists them under "Assumed".
    hidden: [...hidden, ...assumed.counts(), ...(remarks.hidden ?? [])],
    findings,
    notes,
    assumed: [...new Set([...assumed.lines(), ...remarks.assumed])],
    accepted: acceptedWithStatus(search, [...findings, ...notes]),
    workloads: prepared.after
      .map(({ object }) => object)
      .filter(isWorkload)
      .map(describeObject),
    nodes: spec.nodes.length,
    zones: new Set(spec.nodes.flatMap(({ labels }) => labels[zoneLabel] ?? [])).size,
    seeds: trials.map(({ seed }) => seed),
    timelines,
  }
}

/** Turns what one run saw into a finding or note of the result. */
function findingOf({ trial, sighting }: Witness, search: Search, timelines: readonly PodTimeline[]): ManifestFinding {
  const { prepared, trials, laterTrials, acceptance } = search
  const { isNote, isOld: _isOld, step: _step, cause: _cause, field, ...shown } = sighting
  const id = findingId(sighting)
  const reason = acceptance.reasonFor({ ...sighting, id })
  const showsIt = ({ report }: Trial): boolean => report.sightings.some((one) => findingId(one) === id && one.isNote === isNote)
  const omitsSteps = trial.steps.length < prepared.spec.steps.length
  return {
    id,
    ...shown,
    field: formatPath(field),
    location: prepared.locate(sighting),
    seeds: [...new Set([...trials, ...laterTrials].filter(showsIt).map(({ seed }) => seed))],
    replay: { seed: trial.seed, seeds: 1, ...(omitsSteps && { steps: nameSteps(prepared.spec.steps, trial.steps) }) },
    timeline: timelines.indexOf(trial.report.timeline),
    ...(reason !== undefined && { accepted: reason }),
  }
}

/** Gives each accepted finding a status. If it was not found, it is 'stale' after a complete check, and otherwise 'untested'. */
function acceptedWithStatus(search: Search, found: readonly ManifestFinding[]): ManifestResult['accepted'] {
  const gap = gapOf(search)
  return search.accepted.map(
    (entry) => search.acceptance.review(entry, found) ?? (gap ? { ...entry, status: 'untested', gap } : { ...entry, status: 'stale' }),
  )
}

/** Returns why the check could have missed an accepted finding, or undefined if the check was complete. */
function gapOf(search: Search): string | undefined {
  const { prepared, steps, remarks, isDefaultSearch } = search
  const trials = [...search.trials, ...search.laterTrials]
  if (steps.length !== prepared.spec.steps.length || missedLaterSteps(search).length > 0) return 'only some steps ran'
  if (trials.some(({ report }) => report.doubts.length > 0)) return 'a run was inconclusive'
  if (trials.some(({ report }) => report.broken.length > 0)) return 'a workload did not recover, and missed its later steps'
  if (remarks.missing.length > 0) return 'a part of the input was left out'
  if (remarks.hasExclusions) return 'some paths were excluded'
  return isDefaultSearch ? undefined : 'the default seeds did not all run'
}

/** The line under "Checked" for each kind of step. `targets` counts its steps, and `hits` the pods or objects that they acted on. */
const summaries: Readonly<Record<Exclude<StepKind, 'rollback' | 'uninstall'> | 'install', (targets: number, hits: number) => string>> = {
  install: (_, hits) => `the installation of ${count(hits, 'object')}`,
  upgrade: (_, hits) => `the upgrade of ${count(hits, 'object')}`,
  reapply: (targets) => `a second apply of ${count(targets, 'workload')}`,
  restart: (targets, hits) => `the rollout of ${count(targets, 'workload')}, which replaced ${count(hits, 'pod')}`,
  scale: (targets) => `scaling ${count(targets, 'workload')} up and back`,
  drain: (targets, hits) => `the drain of ${count(targets, 'node')}, which evicted ${count(hits, 'pod')}`,
  'stop-node': (_, hits) => `the loss of a node, which stopped ${count(hits, 'pod')}`,
  'stop-zone': (_, hits) => `the loss of a zone, which stopped ${count(hits, 'pod')}`,
  validate: (_, hits) => `the validity of ${count(hits, 'other object')}`,
}

/**
 * Returns an obligation for each kind of step that ran. An obligation is a count that must be above zero as evidence that something was
 * checked. A step that acted on nothing is listed as not checked, unless a finding explains why.
 */
function stepObligationsOf({ report }: Trial): Obligation[] {
  return Object.entries(summaries).flatMap(([kind, summary]): Obligation[] => {
    const hits = Object.entries(report.hits).filter(([step]) => kindOfStep(step) === kind)
    if (hits.length === 0) return []
    const measured = hits.reduce((sum, [, one]) => sum + one, 0)
    const isExplainedByFinding = report.broken.length > 0 || report.sightings.some(({ step }) => step === kind)
    if (measured <= 0 && isExplainedByFinding) return []
    return [{ measured, met: summary(hits.length, measured), unmet: `the step ${kind} changed no pod`, optional: true }]
  })
}

const laterSummaries: Readonly<Record<LaterStep, string>> = {
  upgrade: 'an upgrade to the same chart',
  rollback: 'a rollback to the first revision',
  uninstall: 'an uninstall',
}

const selectedLaterSteps = ({ prepared: { spec }, steps }: Search): LaterStep[] =>
  laterSteps.filter((step) => steps.includes(step) && isLater(spec, step))

const missedLaterSteps = (search: Search): LaterStep[] =>
  selectedLaterSteps(search).filter((step) => !search.laterTrials.some(({ report }) => report.hits[step]))

/** Returns an obligation for each selected later step. A step that did not run makes the check inconclusive only if the user named it. */
function laterObligationsOf(search: Search): Obligation[] {
  const missed = missedLaterSteps(search)
  return selectedLaterSteps(search).map((step) => ({
    measured: missed.includes(step) ? 0 : 1,
    met: laterSummaries[step],
    unmet: `${laterSummaries[step]}: Helm did not get that far`,
    optional: !search.named.includes(step),
  }))
}

const wantsPods = (object: KubeObject): boolean => isWorkload(object) && replicasOf(object) > 0 && !valueAt(object, 'spec', 'suspend')

/** Lists what a pass needs evidence for, and what was left out. The counts are those of the first seed. */
function obligationsOf(search: Search): Obligation[] {
  const { prepared, steps, remarks, mayHaveNoPods } = search
  const { spec, after } = prepared
  const trials = [...search.trials, ...search.laterTrials]
  const { report } = trials[0] as Trial
  const omitted = spec.steps.filter((step) => !steps.includes(step))
  const started = report.timeline.pods.filter(({ states }) => states.some(({ state }) => state === 'ready' || state === 'finished'))
  const needsPod = !mayHaveNoPods || after.some(({ object }) => wantsPods(object))
  return [
    ...remarks.missing.map((line) => unmeasured(line)),
    ...trials.flatMap((trial) => trial.report.doubts.map((reason) => unmeasured(reason))),
    { measured: needsPod ? started.length : 1, unmet: 'no pod of the input ever ran' },
    ...stepObligationsOf(trials[0] as Trial).filter(({ measured }) => needsPod || measured > 0),
    ...laterObligationsOf(search),
    ...[...remarks.notChecked, ...prepared.skipped].map(outOfScope),
    ...(omitted.length > 0 ? [outOfScope(`the steps that were not selected: ${some(nameSteps(spec.steps, omitted))}`)] : []),
    ...search.trials.flatMap((trial) => trial.report.broken.map((name) => outOfScope(`the later steps of ${name}, which did not recover`))),
    ...trials.flatMap((trial) => trial.report.skipped.map(outOfScope)),
    outOfScope('the programs in pods: they are simulated, so none ran'),
  ]
}

/** What each kind of step needs in order to act. The installation, the upgrade and the validation need nothing. */
const needs: Readonly<Record<string, string>> = {
  reapply: 'a workload that is installed, and does not look up its own replicas',
  restart: 'a workload that has ready pods and rolls out by itself',
  scale: 'a workload that has ready pods and does not name its node',
  drain: 'a pod to evict on the node',
  'stop-node': 'two nodes, and a running pod',
  'stop-zone': `Nodes with two values of the label ${zoneLabel}, and a running pod`,
}

/** Makes the check inconclusive if a step that the user named in --steps had nothing to act on in any run. */
function unmetNamedSteps({ named, trials }: Search): Obligation[] {
  return named.flatMap((name) => {
    const need = needs[kindOfStep(name)]
    if (!need || trials.some((trial) => hasRun(name, trial))) return []
    return unmeasured(`the step ${name} had nothing to act on. It needs ${need}. Change the manifests, or leave it out of --steps`)
  })
}

/** Whether a step acted on something or produced a finding. A drain can be blocked before its first eviction, and has still run. */
function hasRun(name: string, { report: { hits, sightings } }: Trial): boolean {
  const hasFinding = sightings.some(({ step, isNote }) => step === kindOfStep(name) && !isNote)
  return Object.entries(hits).some(([step, affected]) => selects(name, step) && (affected > 0 || hasFinding))
}
