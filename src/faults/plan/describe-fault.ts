/** Describes faults and steps in words, for progress lines and reports. */
import { isRecord } from '../../base/records.js'
import { type Fault, faultCatalog } from '../catalog.js'
import type { PodSelector, PodTarget, Sample } from '../pods/selector.js'
import type { NodeTarget } from '../types/nodes.js'
import { formatDuration } from '../verdicts/duration.js'
import { describeObject } from '../verdicts/invariants/cluster-state.js'
import { some } from '../verdicts/report/parts.js'
import type { Step, Trigger } from './plan.js'

const targetFields = [
  'type',
  'selector',
  'mode',
  'value',
  'nodes',
  'zones',
  'actors',
  'workload',
  'manifests',
  'command',
  'from',
  'to',
  'a',
  'b',
]

export function describeFault(fault: Fault): string {
  const { parameters, verb = fault.type } = faultCatalog[fault.type]
  const selector = 'requests' in fault && { requests: undefined, ...fault.requests, actor: undefined }
  const details = Object.entries({ ...fault, ...selector })
    .filter(([name, value]) => value !== undefined && !targetFields.includes(name) && value !== parameters[name]?.default)
    .map(([name, value]) => describeField(name, value, parameters[name]?.type === 'duration'))
  return [verb, targetsOf(fault), details.length > 0 && `(${details.join('; ')})`].filter(Boolean).join(' ')
}

export function describeStep({ name, atMs, forMs, everyMs, when, fault }: Step): string {
  const start = when ? `${atMs > 0 ? `${formatDuration(atMs)} after ` : 'when '}${describeTrigger(when)}` : `at ${formatDuration(atMs)}`
  const length = forMs === undefined ? '' : ` for ${formatDuration(forMs)}`
  const interval = everyMs === undefined ? '' : ` every ${formatDuration(everyMs)}`
  return `${name} ${start}${length}${interval}: ${describeFault(fault)}`
}

function describeTrigger(trigger: Trigger): string {
  if (trigger.type === 'actor') return `${some(trigger.actors)} ${trigger.event === 'running' ? 'starts' : 'ends'}`
  const { requests, count, moment } = trigger
  const request = `${requests.verb?.join(' or ') ?? 'request'} ${count} of ${clientsOf(requests)}`
  return `${request} ${moment === 'before' ? 'arrives' : 'is done, but not answered'}`
}

export const clientsOf = ({ actor }: { readonly actor?: readonly string[] }): string => (actor ? some(actor) : 'the API clients')

function targetsOf(fault: Fault): string {
  if ('selector' in fault) return describePods(fault)
  if ('nodes' in fault) return describeNodes(fault)
  if ('actors' in fault) return some(fault.actors)
  if ('requests' in fault) return clientsOf(fault.requests)
  if ('from' in fault) return `${some(fault.from)} to ${some(fault.to)}`
  if (fault.type === 'partition') return `${some(fault.a)} from ${some(fault.b)}`
  if ('workload' in fault) return fault.workload
  if (fault.type === 'apply') return typeof fault.manifests === 'string' ? fault.manifests : some(fault.manifests.map(describeObject))
  return fault.type === 'command' ? fault.command.join(' ').replace(/\s+/g, ' ') : ''
}

function shareOf({ mode = 'all', value }: Partial<Sample>): string {
  const shares = { all: '', one: 'one', fixed: `${value}`, 'fixed-percent': `${value} %`, 'random-max-percent': `up to ${value} %` }
  return shares[mode] && `${shares[mode]} of `
}

function describeNodes(target: NodeTarget): string {
  const names = target.nodes.includes('*') ? 'the nodes' : some(target.nodes)
  return `${shareOf(target)}${names}${target.zones ? ` in the zone ${target.zones.join(' or ')}` : ''}`
}

function describePods(target: Pick<PodTarget, 'selector'> & Partial<Sample>): string {
  const { pods = {}, namespaces = [], labelSelectors = {}, expressionSelectors = [], role, ...filters } = target.selector
  const named = Object.entries(pods).flatMap(([namespace, names]) => names.map((name) => `${namespace}/${name}`))
  const conditions = [
    ...Object.entries(labelSelectors).map((label) => label.join('=')),
    ...expressionSelectors.map(({ key, operator, values }) => `${key} ${wordsOf(operator)}${values ? ` (${values.join(', ')})` : ''}`),
    ...Object.entries(filters).map(([name, value]) => describeField(name.replace(/Selectors$/, ''), value)),
  ]
  const matching = `the pods in ${some(namespaces) || 'default'}${conditions.length > 0 ? ` with ${conditions.join(' and ')}` : ''}`
  const byRole = role ? ` where "${role.command.join(' ')}" ${role.output ? `prints "${role.output}"` : 'succeeds'}` : ''
  return `${shareOf(target)}${some(named) || matching}${byRole}`
}

const wordsOf = (name: string): string => name.replace(/(?<=[a-z])(?=[A-Z])|_/g, ' ').toLowerCase()

function describeField(name: string, value: unknown, isDuration = /Ms$|^latency$|^jitter$/.test(name)): string {
  const label = wordsOf(name.replace(/Ms$/, ''))
  if (value === true) return label
  if (name === 'around') return `around ${describePods({ selector: value as PodSelector })}`
  if (typeof value === 'number' && isDuration) return `${label} ${value < 0 ? '-' : ''}${formatDuration(Math.abs(value))}`
  if (!isRecord(value)) return `${label} ${[value].flat().join(', ')}`
  if (name === 'target') return `target ${describePods(value as unknown as PodTarget)}`
  const fields = Object.entries(value).map(([inner, one]) => describeField(inner, one))
  return fields.length > 0 ? `${label}: ${fields.join(', ')}` : `any ${label}`
}
