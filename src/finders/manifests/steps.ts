/**
 * Names and selects the steps of a manifest check. A step's name is a kind with an optional target, such as `stop-zone`, `drain:node-2` or
 * `restart:default/deployment/web`. The installation always runs, so it is not listed as a step.
 */

import { CodedError } from '../../base/errors.js'
import { some } from '../../faults/verdicts/report/parts.js'
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { isKind } from './objects.js'
import type { LaterStep } from './recording.js'
import type { NodeModel, RehearsalSpec } from './rehearsal-spec.js'

/** The kinds of step, in the order in which they run. */
export const stepKinds = [
  'upgrade',
  'reapply',
  'restart',
  'scale',
  'drain',
  'stop-node',
  'stop-zone',
  'validate',
  'rollback',
  'uninstall',
] as const
export type StepKind = (typeof stepKinds)[number]

export const kindOfStep = (step: string): string => step.split(':', 1)[0] ?? ''

export const workloadStep = (step: StepKind, { kind, metadata }: KubeObject): string =>
  `${step}:${metadata.namespace}/${kind.toLowerCase()}/${metadata.name}`

/** Returns every step that applies to these objects and nodes, in order. */
export function allSteps(objects: readonly KubeObject[], nodes: readonly NodeModel[], hasUpgrade: boolean, isChart: boolean): string[] {
  const scalable = ['apps/Deployment', 'apps/StatefulSet']
  const rollable = [...scalable, 'apps/DaemonSet']
  const stepsFor = (step: StepKind, kinds: readonly string[]): string[] =>
    objects.filter((object) => isKind(object, ...kinds)).map((object) => workloadStep(step, object))
  return [
    ...(hasUpgrade || isChart ? ['upgrade'] : []),
    ...stepsFor('reapply', [...rollable, 'apps/ReplicaSet', 'ReplicationController']),
    ...stepsFor('restart', rollable),
    ...stepsFor('scale', scalable),
    ...nodes.map(({ name }) => `drain:${name}`),
    'stop-node',
    'stop-zone',
    'validate',
    ...(isChart ? ['rollback', 'uninstall'] : []),
  ]
}

/** Whether a name in --steps selects a step. Both `drain` and `drain:node-2` select `drain:node-2`. */
export const selects = (name: string, step: string): boolean => name === step || name === kindOfStep(step)

/**
 * Returns the steps that the names select. The upgrade is added if it is to another release, because the other steps act on its objects. It
 * is also added for `rollback`, which needs an upgrade to undo.
 */
export function selectSteps({ steps, upgrade }: RehearsalSpec, names: readonly string[]): string[] {
  const needsUpgrade = upgrade !== undefined || (names.includes('rollback') && steps.includes('rollback'))
  return steps.filter((step) => (step === 'upgrade' && needsUpgrade) || names.some((name) => selects(name, step)))
}

/** Whether the step is one of a chart's later steps, which need separate runs: a rollback, an uninstall or an upgrade to the same chart. */
export const isLater = ({ upgrade }: RehearsalSpec, step: string): boolean =>
  step === 'rollback' || step === 'uninstall' || (step === 'upgrade' && !upgrade)

/** Returns the steps of each run that performs later steps. The uninstall has its own run, because it was recorded separately. */
export function laterRunsOf({ later = {}, upgrade }: RehearsalSpec, steps: readonly string[]): string[][] {
  const recorded = (kinds: readonly LaterStep[]): string[] => kinds.filter((kind) => steps.includes(kind) && later[kind])
  const runs = [recorded(['upgrade', 'rollback']), recorded(['uninstall'])].filter((one) => one.length > 0)
  return upgrade ? runs.map((one) => ['upgrade', ...one]) : runs
}

/** Throws 'InvalidOption' if a name selects no step. */
export function checkStepNames(all: readonly string[], names: readonly string[]): void {
  const unknown = names.find((name) => name !== 'install' && !all.some((step) => selects(name, step)))
  if (unknown === undefined) return
  const similar = all.filter((step) => kindOfStep(step) === kindOfStep(unknown))
  const available = similar.length > 0 ? some(similar) : ['install', ...new Set(all.map(kindOfStep))].join(', ')
  throw new CodedError('InvalidOption', `These manifests have no step "${unknown}"; available steps: ${available}`, {
    details: { option: 'steps' },
  })
}

/** The inverse of selectSteps(): the fewest names that select these steps, such as `drain` for the drains of all nodes. */
export function nameSteps(all: readonly string[], steps: readonly string[]): string[] {
  const isWhole = (kind: string): boolean => all.every((step) => kindOfStep(step) !== kind || steps.includes(step))
  const names = new Set(steps.map((step) => (isWhole(kindOfStep(step)) ? kindOfStep(step) : step)))
  return names.size > 0 ? [...names] : ['install']
}
