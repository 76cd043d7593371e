/**
 * Converts Chaos Mesh resources (chaos-mesh.org/v1alpha1) to a plan. This file lays out Schedules and Workflows in time, and experiment.ts
 * converts single experiments.
 */

import type { Step } from '../plan/plan.js'
import { PlanReader, refusePlan } from '../plan/plan-reader.js'
import { intervalOf, parseCron, roundStarts, type StepSchedule } from '../plan/schedule.js'
import { show } from '../verdicts/report/parts.js'
import { withoutEmptyFields } from './empty-fields.js'
import { experimentSteps, repeated, type Slot, type Timed } from './experiment.js'

const apiVersion = 'chaos-mesh.org/v1alpha1'
const defaultMs = 30_000
const dayMs = 86_400_000
/** Templates can be reused, so a small Workflow can expand exponentially. */
const workflowNodesMax = 1_000

/** The supported kinds, with the field that holds each one's spec in a Schedule or a template. */
const specFields = new Map(
  Object.entries({
    PodChaos: 'podChaos',
    NetworkChaos: 'networkChaos',
    StressChaos: 'stressChaos',
    DNSChaos: 'dnsChaos',
    HTTPChaos: 'httpChaos',
    IOChaos: 'ioChaos',
    TimeChaos: 'timeChaos',
    Schedule: 'schedule',
    Workflow: 'workflow',
  }),
)

export function isChaosMesh(value: unknown): boolean {
  return typeof value === 'object' && value !== null && (value as { apiVersion?: unknown }).apiVersion === apiVersion
}

export interface MeshOptions extends Pick<Slot, 'namesArePods' | 'onStep' | 'onUnread'> {
  /** The length of a fault without a duration, and the minimum length of a Schedule; default 30 s. */
  readonly openEndMs?: number
}

/** Returns input for parsePlan() that starts all these resources at once. Throws code 'InvalidPlan'. */
export function planOfChaosMesh(documents: readonly unknown[], { openEndMs = defaultMs, ...options }: MeshOptions = {}): unknown {
  const all = documents.map((document, i) => {
    const reader = new PlanReader(document, `documents[${i}]`)
    const metadata = new PlanReader(reader.take('metadata') ?? {}, reader.at('metadata'))
    const name = metadata.text('name', `chaos-${i + 1}`)
    const kind = reader.text('kind')
    specFieldOf(kind, 'kind')
    const namespace = metadata.text('namespace', 'default')
    const slot = { ...options, expanded: { nodes: 0 }, name, namespace, atMs: 0, endMs: Number.POSITIVE_INFINITY, openEndMs }
    const given = reader.object('spec')
    const spec = new PlanReader(withoutEmptyFields(given.fields()), given.path)
    return { name, ...stepsOf(kind, spec, slot) }
  })
  return {
    name: all.map(({ name }) => name).join('+'),
    duration: Math.max(1, ...all.map(({ lengthMs }) => lengthMs)),
    steps: all.flatMap(({ steps }) => steps),
  }
}

function specFieldOf(kind: string, path: string): string {
  return specFields.get(kind) ?? refusePlan(path, `is ${show(kind)}, which is not supported`)
}

function stepsOf(kind: string, spec: PlanReader, slot: Slot): Timed {
  if (kind === 'Workflow') return workflow(spec, slot)
  return kind === 'Schedule' ? schedule(spec, slot) : experimentSteps(kind, spec, slot)
}

function embedded(parent: PlanReader, typeField: string, slot: Slot): Timed {
  const kind = parent.text(typeField)
  return stepsOf(kind, parent.object(specFieldOf(kind, parent.at(typeField))), slot)
}

function schedule(spec: PlanReader, slot: Slot): Timed {
  const cron = parseCron(spec, 'schedule')
  const [first = 0, second = first + dayMs] = roundStarts({ cron }, 0, Number.POSITIVE_INFINITY)
  const periodMs = intervalOf(cron) ?? second - first
  const lengthMs = Math.max(0, Math.min(slot.deadlineMs ?? Math.max(slot.openEndMs, periodMs * 3), Math.min(slot.endMs, dayMs) - slot.atMs))
  const round = embedded(spec, 'type', {
    ...slot,
    atMs: 0,
    endMs: dayMs,
    deadlineMs: undefined,
    openEndMs: Math.min(defaultMs, periodMs / 2),
  })
  if (round.steps.some((step) => step.schedule)) refusePlan(spec.path, 'contains another Schedule, which is not supported')
  const startingDeadline = spec.integer('startingDeadlineSeconds', { min: 1 }, 0)
  const timing: StepSchedule = {
    cron,
    untilMs: slot.atMs + lengthMs,
    exclusiveMs: spec.choice('concurrencyPolicy', ['Forbid', 'Allow'], 'Forbid') === 'Forbid' ? round.lengthMs : 0,
    ...(startingDeadline > 0 ? { startingDeadlineMs: startingDeadline * 1000 } : {}),
  }
  // Rounds create no objects, so every limit on their number is met.
  spec.integer('historyLimit', { min: 0 }, 0)
  spec.end()
  const repeat = (step: Step): Step =>
    repeated(step.ifPods?.step ? { ...step, ifPods: { ...step.ifPods, step: repeat(step.ifPods.step) } } : step, timing, slot)
  return { steps: round.steps.map(repeat), lengthMs }
}

function workflow(spec: PlanReader, whole: Slot): Timed {
  const readers = spec.list('templates').map((template, i) => new PlanReader(template, `${spec.at('templates')}[${i}]`))
  const templates = new Map(readers.map((reader) => [reader.text('name'), reader]))
  if (templates.size < readers.length) refusePlan(spec.at('templates'), 'must have unique names')
  let experiments = 0
  const expand = (name: string, atMs: number, parentEndMs: number, above: readonly string[]): Timed => {
    const template = templates.get(name) ?? refusePlan(spec.path, `has no template ${show(name)}`)
    if (above.includes(name)) refusePlan(template.path, `has a cycle: ${[...above, name].join(' > ')}`)
    if (++whole.expanded.nodes > workflowNodesMax) refusePlan(spec.path, `expands to more than ${workflowNodesMax} nodes`)
    const type = template.text('templateType')
    const deadlineMs = template.duration('deadline', { min: 1 }, type === 'Suspend' ? undefined : 0) || undefined
    const endMs = Math.min(parentEndMs, atMs + (deadlineMs ?? Number.POSITIVE_INFINITY))
    let result: Timed = { steps: [], lengthMs: type === 'Suspend' ? endMs - atMs : 0 }
    if (type === 'Serial' || type === 'Parallel')
      for (const child of template.texts('children')) {
        const offsetMs = type === 'Serial' ? result.lengthMs : 0
        const { steps, lengthMs } = expand(child, atMs + offsetMs, endMs, [...above, name])
        result = { steps: [...result.steps, ...steps], lengthMs: Math.max(result.lengthMs, offsetMs + lengthMs) }
      }
    else if (type === 'Workflow') refusePlan(template.at('templateType'), 'is "Workflow", which is not supported')
    else if (type !== 'Suspend') {
      const openEndMs = endMs < dayMs ? endMs - atMs : defaultMs
      result = embedded(template, 'templateType', {
        ...whole,
        name: `${whole.name}-${name}-${++experiments}`,
        atMs,
        endMs,
        deadlineMs,
        openEndMs,
      })
    }
    template.end()
    // A node that would start after its parent's deadline is validated, but does not run.
    return atMs < endMs ? result : { steps: [], lengthMs: 0 }
  }
  const entry = spec.text('entry')
  spec.end()
  return expand(entry, whole.atMs, whole.endMs, [])
}
