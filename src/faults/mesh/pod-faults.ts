/** A Chaos Mesh experiment as a pod fault. Every field is used, refused or listed by unusedFields(). */

import type { Fault } from '../catalog.js'
import { parseFault } from '../plan/parse-fault.js'
import { type PlanReader, refusePlan } from '../plan/plan-reader.js'
import { parseSample } from '../pods/selector.js'
import { netemFields } from '../types/pods.js'
import { show } from '../verdicts/report/parts.js'

export function podFaultOf(kind: string, spec: PlanReader, namespace: string): Fault {
  const { duration: _, ...fields } = inNamespace(spec, namespace)
  for (const name of unusedFields(kind, spec)) delete fields[name]
  return parseFault(translate(kind, spec, fields, namespace), spec.path)
}

/** Chaos Mesh allows these on every action of PodChaos, but uses each for only one. */
export function unusedFields(kind: string, spec: PlanReader): string[] {
  const actions = kind === 'PodChaos' ? { gracePeriod: 'pod-kill', containerNames: 'container-kill' } : {}
  return Object.entries(actions).flatMap(([name, action]) => (spec.has(name) && spec.take('action') !== action ? [name] : []))
}

function translate(kind: string, spec: PlanReader, fields: Record<string, unknown>, namespace: string): object {
  const { action: _, ...withoutAction } = fields
  const unsupported = (name: string, reason: string) => spec.has(name) && refusePlan(spec.at(name), `is not supported: ${reason}`)
  switch (kind) {
    case 'PodChaos':
      return { ...withoutAction, type: spec.choice('action', ['pod-kill', 'pod-failure', 'container-kill']) }
    case 'NetworkChaos':
      return networkFault(spec, withoutAction, namespace)
    case 'StressChaos':
      unsupported('stressngStressors', 'Troupe does not run stress-ng')
      return { ...fields, type: 'pod-stress' }
    case 'DNSChaos':
      unsupported('containerNames', 'the fault applies to the whole pod')
      return { ...fields, type: 'pod-dns' }
    case 'HTTPChaos':
      unsupported('tls', 'only plain HTTP/1 can be intercepted')
      return { ...fields, type: 'pod-http' }
    case 'IOChaos':
      return ioFault(spec, withoutAction)
    case 'TimeChaos':
      return { ...fields, type: 'pod-clock-skew' }
    default:
      return refusePlan('kind', `is ${show(kind)}, which is not supported for pods`)
  }
}

function ioFault(spec: PlanReader, fields: Record<string, unknown>): object {
  const action = spec.choice('action', ['latency', 'fault', 'attrOverride', 'mistake'])
  if (action === 'attrOverride' || action === 'mistake')
    refusePlan(spec.at('action'), `is "${action}", which is not supported for pods; use latency or fault`)
  for (const name of ['attr', 'mistake', action === 'fault' ? 'delay' : 'errno'])
    if (fields[name]) refusePlan(spec.at(name), `does not apply to action ${action}`)
  const { errno: _, ...others } = fields
  return action === 'fault' ? { ...others, type: 'pod-io-error', errno: spec.integer('errno') } : { ...others, type: 'pod-io-latency' }
}

function networkFault(spec: PlanReader, { device, targetDevice, ...fields }: Record<string, unknown>, namespace: string): object {
  const action = spec.choice('action', ['partition', 'netem', 'delay', 'loss', 'duplicate', 'corrupt', 'bandwidth'])
  for (const name of ['device', 'targetDevice']) spec.choice(name, ['eth0'], 'eth0')
  if (action !== 'partition' && action !== 'netem') spec.object(action)
  for (const name of action === 'bandwidth' ? netemFields : ['bandwidth'])
    if (spec.has(name)) refusePlan(spec.at(name), `does not apply to action ${action}`)
  const target = spec.has('target') ? { target: inNamespace(spec.object('target'), namespace) } : {}
  return { ...fields, ...target, type: action === 'partition' ? 'pod-partition' : 'pod-traffic' }
}

/** A selector without namespaces selects in the resource's own. */
function inNamespace(target: PlanReader, namespace: string): Record<string, unknown> {
  const selector = target.object('selector').fields()
  const namespaces = selector['namespaces'] ?? [namespace]
  return { ...target.fields(), ...parseSample(target, 'one'), selector: { ...selector, namespaces } }
}
