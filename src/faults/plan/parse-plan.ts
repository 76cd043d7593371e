/**
 * Parses YAML text or an object into a Plan, and applies the defaults. Unknown fields, unknown fault types, out-of-range values and
 * contradictions are rejected with their path. Chaos Mesh resources are also accepted (mesh/chaos-mesh.ts).
 */

import { CodedError } from '../../base/errors.js'
import { eachDocument, YamlError } from '../../kubernetes/api/codec/yaml.js'
import { actorGlobs, type Fault, faultCatalog } from '../catalog.js'
import { isChaosMesh, planOfChaosMesh } from '../mesh/chaos-mesh.js'
import { checkWrittenResources } from '../mesh/mistakes.js'
import { parsePodNames, parseSample } from '../pods/selector.js'
import { isOperation } from '../types/operations.js'
import { show } from '../verdicts/report/parts.js'
import { checkWrittenPlan, isPrintedPlan } from './mistakes.js'
import { parseFault, parseRequests } from './parse-fault.js'
import { parseClient, parseInClusterCheck } from './parse-in-cluster.js'
import type { Check, Plan, Probe, Step, Trigger } from './plan.js'
import { PlanReader, refusePlan } from './plan-reader.js'
import { parseStepSchedule } from './schedule.js'
import { unusedSettings } from './warnings.js'

const dayMs = 86_400_000
const clientsMax = 8
const notOverADay = { min: 0, max: dayMs }

/** Parses YAML that holds one plan, or any number of Chaos Mesh resources. Throws code 'InvalidPlan'. */
export function parsePlanText(text: string): Plan {
  const documents: unknown[] = []
  try {
    for (const { value, strict } of eachDocument(text, 'specification')) {
      if (strict[0]) throw new CodedError('InvalidPlan', `Cannot read the plan: ${strict[0]}`)
      documents.push(value)
      // The file is refused below, so the rest need not be parsed.
      if (documents.length > 1 && !isChaosMesh(value)) break
    }
  } catch (error) {
    if (error instanceof YamlError) throw new CodedError('InvalidPlan', `Cannot read the plan: ${error.message}`)
    throw error
  }
  if (documents.length === 0) throw new CodedError('InvalidPlan', 'Cannot read the plan: the file is empty')
  if (documents.every(isChaosMesh)) return parseWrittenResources(documents)
  if (documents.length > 1)
    throw new CodedError('InvalidPlan', 'Cannot read the plan: a file must contain either one plan or only chaos-mesh.org resources')
  return parseWrittenPlan(documents[0])
}

function parseWrittenResources(documents: readonly unknown[]): Plan {
  checkWrittenResources(documents)
  return parsePlan(planOfChaosMesh(documents))
}

/** parsePlan() for a user's input. It also refuses durations without a unit, empty fields and settings without effect. */
export function parseWrittenPlan(value: unknown): Plan {
  if (isChaosMesh(value)) return parseWrittenResources([value])
  checkWrittenPlan(value)
  const plan = parsePlan(value)
  if (!isPrintedPlan(value)) checkSettingsHaveEffect(plan)
  return plan
}

export function checkSettingsHaveEffect(plan: Plan): void {
  for (const { path, problem } of unusedSettings(plan)) refusePlan(path, `${problem}. Remove the field`)
}

/** For plans that Troupe has generated or stored, where a number is milliseconds. Throws code 'InvalidPlan', with `details.path`. */
export function parsePlan(value: unknown): Plan {
  const reader = new PlanReader(isChaosMesh(value) ? planOfChaosMesh([value]) : value, '')
  const stableFor = reader.has('stableForMs') ? 'stableForMs' : 'stableFor'
  const entries = reader.list('clients')
  if (entries.length > clientsMax) refusePlan('clients', `has ${entries.length} entries, but at most ${clientsMax} are allowed`)
  const clients = entries.map((client, i) => parseClient(client, i))
  const observeMs = durationOf(reader, 'observe')
  if (observeMs !== undefined && clients.length === 0) refusePlan('observe', 'applies only to a plan with clients')
  const plan: Plan = {
    name: reader.text('name'),
    stage: reader.choice('stage', ['threads', 'sim', 'any'], 'any'),
    seed: String(reader.take('seed') ?? '1'),
    durationMs: reader.duration(reader.has('durationMs') ? 'durationMs' : 'duration', { min: 1, max: dayMs }),
    settleMs: reader.duration(reader.has('settleMs') ? 'settleMs' : 'settle', notOverADay, 60_000),
    ...(reader.has(stableFor) ? { stableForMs: reader.duration(stableFor, notOverADay) } : {}),
    ...(observeMs === undefined ? {} : { observeMs }),
    ...(reader.boolean('syncVolumes', false) ? { syncVolumes: true } : reader.has('syncVolumes') && { syncVolumes: false }),
    ...(reader.boolean('contention', false) ? { contention: true } : reader.has('contention') && { contention: false }),
    ...(reader.has('optionalContests') && { optionalContests: reader.texts('optionalContests') }),
    steps: reader.list('steps').map((step, i) => parseStep(step, i)),
    probes: reader.list('probes').map((probe, i) => parseProbe(probe, i)),
    ...(clients.length > 0 ? { clients } : {}),
  }
  if (plan.optionalContests && !plan.contention) refusePlan('optionalContests', 'applies only to a plan with "contention: true"')
  const warnings = reader.has('warnings') ? reader.texts('warnings') : []
  reader.take(stableFor)
  reader.end()
  for (const list of ['steps', 'probes', 'clients'] as const) {
    const seen = new Set<string>()
    for (const [i, { name }] of (plan[list] ?? []).entries()) {
      if (seen.has(name)) refusePlan(`${list}[${i}].name`, `is ${show(name)}, but ${list} must have unique names`)
      seen.add(name)
    }
  }
  for (const [i, step] of plan.steps.entries()) checkTimes(step, plan, `steps[${i}]`)
  return warnings.length > 0 ? { ...plan, warnings } : plan
}

/** Rejects contradictions in a step's timing. */
function checkTimes(step: Step, { durationMs }: Plan, path: string): void {
  const { lasts } = faultCatalog[step.fault.type]
  if (step.forMs !== undefined && isOperation(step.fault))
    refusePlan(`${path}.for`, `is not allowed: ${step.fault.type} runs until it is done. It has a "timeout", and a drain also has a "hold"`)
  if (step.forMs !== undefined && !lasts) refusePlan(`${path}.for`, `is not allowed: ${step.fault.type} is a one-time fault`)
  if (step.times !== undefined && step.everyMs === undefined && step.when === undefined)
    refusePlan(`${path}.times`, 'requires "every" or "when"')
  if (step.schedule && (step.when || step.everyMs !== undefined))
    refusePlan(`${path}.schedule`, 'cannot be combined with "every" or "when"')
  if (step.when && step.everyMs !== undefined) refusePlan(`${path}.every`, 'cannot be combined with "when"')
  if (step.everyMs !== undefined && lasts && (step.forMs === undefined || step.forMs >= step.everyMs))
    refusePlan(`${path}.for`, `must be shorter than "every" (${step.everyMs} ms), so that injections do not overlap`)
  if (step.atMs >= durationMs) refusePlan(`${path}.at`, `is ${step.atMs} ms, but the plan ends at ${durationMs} ms`)
  if (step.fault.type === 'partition' && !step.sample && !step.ifPods?.step) {
    const { a, b } = step.fault
    const same = a.find((glob) => b.includes(glob))
    if (same !== undefined) refusePlan(`${path}.fault`, `puts ${show(same)} on both sides of a partition`)
  }
}

/** Reads a duration under its short name, such as `for`, or under its printed name, such as `forMs`. */
function durationOf(reader: PlanReader, name: string, fallback?: number): number | undefined {
  const printed = `${name}Ms`
  if ([reader.take(name), reader.take(printed)].every((value) => value === undefined)) return fallback
  return reader.duration(reader.has(printed) ? printed : name, notOverADay)
}

function parseStep(value: unknown, i: number): Step {
  const reader = new PlanReader(value, `steps[${i}]`)
  const fault = parseFault(reader.required('fault'), reader.at('fault'))
  const forMs = durationOf(reader, 'for')
  const everyMs = durationOf(reader, 'every')
  if (everyMs === 0) refusePlan(reader.at('every'), 'must be greater than 0')
  const step: Step = {
    name: reader.text('name', `${i + 1}-${fault.type}`),
    fault,
    atMs: durationOf(reader, 'at', 0) ?? 0,
    ...(forMs === undefined ? {} : { forMs }),
    ...(everyMs === undefined ? {} : { everyMs }),
    ...(reader.has('times') ? { times: reader.integer('times', { min: 1, max: 10_000 }) } : {}),
    ...(reader.boolean('optional', false) ? { optional: true } : {}),
    ...(reader.has('when') ? { when: parseTrigger(reader.object('when')) } : {}),
    ...(reader.has('schedule') ? { schedule: parseStepSchedule(reader.object('schedule')) } : {}),
    ...(reader.has('sample') ? { sample: parseSamples(reader.object('sample'), fault) } : {}),
    ...(reader.has('ifPods') ? { ifPods: parseIfPods(reader.object('ifPods'), i) } : {}),
    ...(reader.has('warnings') ? { warnings: reader.texts('warnings') } : {}),
  }
  reader.take('times')
  reader.take('when')
  reader.end()
  return step
}

function parseSamples(reader: PlanReader, fault: Fault): NonNullable<Step['sample']> {
  const sampled = actorGlobs(fault).filter(({ parameter }) => reader.has(parameter))
  const samples = Object.fromEntries(sampled.map(({ parameter }) => [parameter, parseSample(reader.object(parameter))]))
  reader.end()
  return samples
}

function parseIfPods(reader: PlanReader, i: number): NonNullable<Step['ifPods']> {
  const names = parsePodNames(reader.object('names'))
  return {
    names,
    ...reader.optional<{ step: Step; refusal: string }>({
      step: (name) => parseStep(reader.take(name), i),
      refusal: (name) => reader.text(name),
    }),
  }
}

function parseTrigger(reader: PlanReader): Trigger {
  const type = reader.has('requests')
    ? 'requests'
    : reader.has('actors')
      ? 'actor'
      : refusePlan(reader.path, 'must set "requests" or "actors"')
  reader.take('type')
  const count = reader.integer('count', { min: 1, max: 1_000_000 }, 1)
  let trigger: Trigger
  if (type === 'requests')
    trigger = {
      type,
      requests: parseRequests(reader.object('requests')),
      count,
      moment: reader.choice('moment', ['before', 'after'], 'after'),
      holdMs: durationOf(reader, 'hold', 50) ?? 50,
    }
  else trigger = { type, event: reader.choice('event', ['running', 'ended']), actors: reader.texts('actors'), count }
  reader.end()
  return trigger
}

function parseProbe(value: unknown, i: number): Probe {
  const reader = new PlanReader(value, `probes[${i}]`)
  const successThreshold = reader.integer('successThreshold', { min: 1, max: 10_000 }, 1)
  const probe: Probe = {
    name: reader.text('name'),
    phases: reader.choices('phases', ['before', 'during', 'after'], ['before', 'after']),
    everyMs: Math.max(10, durationOf(reader, 'every', 1_000) ?? 1_000),
    timeoutMs: Math.max(10, durationOf(reader, 'timeout', 5_000) ?? 5_000),
    tolerance: reader.number('tolerance', { min: 0, max: 1 }, 0),
    abort: reader.boolean('abort', false),
    ...(reader.boolean('strict', false) ? { strict: true } : {}),
    ...(successThreshold > 1 ? { successThreshold } : {}),
    check: parseCheck(reader.object('check')),
  }
  reader.end()
  if (probe.strict && probe.tolerance > 0) refusePlan(reader.at('tolerance'), 'must be 0 in a strict probe')
  if (successThreshold > 1 && probe.phases.every((phase) => phase === 'during'))
    refusePlan(reader.at('successThreshold'), 'applies only to the phases "before" and "after"')
  return probe
}

function parseCheck(reader: PlanReader): Check {
  const type = reader.choice('type', ['http', 'object', 'actor', 'command', 'tcp', 'exec'])
  let check: Check
  switch (type) {
    case 'http':
      check = reader.has('service') ? parseInClusterCheck(type, reader) : parseUrlCheck(reader)
      break
    case 'tcp':
    case 'exec':
      check = parseInClusterCheck(type, reader)
      break
    case 'object':
      check = parseObjectCheck(reader)
      break
    case 'actor':
      check = { type, actors: reader.texts('actors'), running: reader.boolean('running', true) }
      break
    case 'command':
      check = { type, command: reader.texts('command'), exitCode: reader.integer('exitCode', { min: 0, max: 255 }, 0) }
      break
  }
  reader.end()
  return check
}

function parseUrlCheck(reader: PlanReader): Check {
  const url = reader.text('url')
  if (!/^https?:\/\//.test(url)) refusePlan(reader.at('url'), `is ${show(url)}, but must begin with http:// or https://`)
  return { type: 'http', url, status: reader.integer('status', { min: 100, max: 599 }, 200) }
}

function parseObjectCheck(reader: PlanReader): Check {
  const path = reader.text('path')
  if (!path.startsWith('/')) refusePlan(reader.at('path'), `is ${show(path)}, but must begin with /`)
  const field = reader.has('field') ? reader.text('field') : reader.take('field')
  const equals = reader.take('equals')
  if ((field === undefined) !== (equals === undefined)) refusePlan(reader.path, 'must set both "field" and "equals", or neither')
  const condition = reader.has('condition') ? reader.object('condition') : reader.take('condition')
  let wanted: { type: string; status: string } | undefined
  if (condition instanceof PlanReader) {
    wanted = { type: condition.text('type'), status: condition.text('status', 'True') }
    condition.end()
  }
  return {
    type: 'object',
    path,
    exists: reader.boolean('exists', true),
    ...(typeof field === 'string' ? { field, equals } : {}),
    ...(wanted ? { condition: wanted } : {}),
  }
}
