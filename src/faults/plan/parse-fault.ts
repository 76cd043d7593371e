/** Parses one fault against the catalog, and fills in its defaults. */

import { isRecord } from '../../base/records.js'
import { type Fault, type FaultType, faultCatalog, faultTypes, isFaultType } from '../catalog.js'
import { parseSample } from '../pods/selector.js'
import type { RequestSelector } from '../types/api.js'
import { checkCombination } from '../types/pods.js'
import { show } from '../verdicts/report/parts.js'
import { canonicalActor, type Parameter, type Pick } from '../vocabulary.js'
import { checkWrittenFault } from './mistakes.js'
import { PlanReader, refusePlan } from './plan-reader.js'

/** parseFault() for a user's input. It also refuses durations without a unit, and empty fields. */
export function parseWrittenFault(value: unknown): Fault {
  checkWrittenFault(value)
  return parseFault(value)
}

/** The argument of chaos.inject(). Its field `optional` is for the test's fixture. */
export function parseInjectedFault(value: unknown): Fault {
  if (!isRecord(value)) return parseWrittenFault(value)
  const { optional = false, ...fault } = value
  if (typeof optional !== 'boolean') refusePlan('fault.optional', `is ${show(optional)}, but must be true or false`)
  return parseWrittenFault(fault)
}

/** A fault of a plan, or of one injection. Throws code 'InvalidPlan'. */
export function parseFault(value: unknown, path = 'fault'): Fault {
  if (value === undefined) refusePlan(path, 'is missing')
  const reader = new PlanReader(value, path)
  const type: unknown = reader.take('type')
  if (!isFaultType(type))
    refusePlan(
      reader.at('type'),
      `${type === undefined ? 'has no value' : `is ${show(type)}`}, but must be one of ${faultTypes.join(', ')}`,
    )
  const fault: Record<string, unknown> = { type }
  for (const [name, parameter] of Object.entries(faultCatalog[type as FaultType].parameters)) {
    if (!reader.has(name) && !parameter.required) {
      reader.take(name)
      if (parameter.default !== undefined) fault[name] = parameter.default
    } else fault[name] = parseParameter(reader, name, parameter)
  }
  reader.end()
  const parsed = fault as unknown as Fault
  if ('mode' in parsed) parseSample(reader)
  if ('selector' in parsed) checkCombination(parsed, reader)
  return parsed
}

function parseParameter(reader: PlanReader, name: string, parameter: Parameter): unknown {
  if (parameter.parse) return parameter.parse(reader, name)
  switch (parameter.type) {
    case 'object':
      return reader.object(name).fields()
    case 'boolean':
      return reader.boolean(name)
    case 'list':
    case 'actors':
      return reader.texts(name)
    case 'requests':
      return parseRequests(reader.object(name))
    case 'pick':
      return parsePick(reader, name)
    case 'duration':
      return reader.duration(name, parameter)
    case 'integer':
      return reader.integer(name, parameter)
    case 'number':
    case 'probability':
      return reader.number(name, parameter)
    case 'choice':
      return reader.choice(name, parameter.choices ?? [])
    case 'choices':
      return reader.choices(name, parameter.choices ?? [])
    case 'text':
      return reader.text(name)
  }
}

function parsePick(reader: PlanReader, name: string): Pick {
  const value = reader.take(name)
  if (value === 'all' || value === 'one' || value === 'leader') return value
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 1) return value
  return refusePlan(reader.at(name), `is ${show(value)}, but must be all, one, leader or a number of at least 1`)
}

const verbs = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete', 'deletecollection', 'connect', 'read', 'write', '*']
const selectorFields = ['actor', 'user', 'userAgent', 'resource', 'subresource', 'namespace', 'name'] as const

export function parseRequests(reader: PlanReader): RequestSelector {
  const selector: Record<string, readonly string[]> = {}
  for (const field of selectorFields) {
    if (reader.has(field)) selector[field] = reader.texts(field)
    else reader.take(field)
  }
  const account = selector['user']?.find((user) => /^[^:@]+\/[^:@]+$/.test(user))
  if (account) refusePlan(reader.at('user'), `is ${show(account)}, which names a ServiceAccount. Write serviceAccount: ${show(account)}`)
  if (reader.has('serviceAccount')) selector['user'] = usersOfAccounts(reader)
  else reader.take('serviceAccount')
  if (selector['actor']) selector['actor'] = selector['actor'].map(canonicalActor)
  if (reader.has('verb')) selector['verb'] = reader.choices('verb', verbs)
  else reader.take('verb')
  reader.end()
  return selector
}

function usersOfAccounts(reader: PlanReader): string[] {
  const path = reader.at('serviceAccount')
  if (reader.has('user')) refusePlan(path, 'cannot be combined with user')
  return reader.texts('serviceAccount').map((account) => {
    const [, namespace = 'default', name] = /^(?:([^/:]+)\/)?([^/:]+)$/.exec(account) ?? []
    return name ? `system:serviceaccount:${namespace}:${name}` : refusePlan(path, `is ${show(account)}, but must be NAMESPACE/NAME or NAME`)
  })
}
