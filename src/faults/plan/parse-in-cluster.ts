/** Parses the parts of a plan that run in the cluster: probes of Services and pods, and clients. */
import { modelNames } from '../verdicts/histories/signatures.js'
import { show } from '../verdicts/report/parts.js'
import type { Check, PlanClient, ServiceRef } from './plan.js'
import { PlanReader, refusePlan } from './plan-reader.js'
import { parseName, parsePodRef } from './references.js'

function parseServiceRef(reader: PlanReader): ServiceRef {
  const { namespace, name } = parseName(reader, 'service')
  const given = reader.take('port')
  const from = reader.take('from') === undefined ? undefined : parsePodRef(reader, 'from')
  if (from?.container) refusePlan(reader.at('from.container'), 'is not allowed: the containers of a pod share its network')
  return {
    service: `${namespace}/${name}`,
    ...(given === undefined
      ? {}
      : { port: typeof given === 'string' ? reader.text('port') : reader.integer('port', { min: 1, max: 65_535 }) }),
    ...(from ? { from } : {}),
  }
}

export function parseInClusterCheck(type: 'http' | 'tcp' | 'exec', reader: PlanReader): Check {
  if (type === 'tcp') return { type, ...parseServiceRef(reader) }
  if (type === 'exec') {
    const exitCode = reader.integer('exitCode', { min: 0, max: 255 }, 0)
    return { type, pod: parsePodRef(reader, 'pod'), command: reader.texts('command'), exitCode }
  }
  const path = reader.text('path', '/')
  if (!/^\/[!-~]*$/.test(path)) refusePlan(reader.at('path'), `is ${show(path)}, but must begin with / and be URL-encoded`)
  return { type, ...parseServiceRef(reader), path, status: reader.integer('status', { min: 100, max: 599 }, 200) }
}

export function parseClient(value: unknown, i: number): PlanClient {
  const reader = new PlanReader(value, `clients[${i}]`)
  const client: PlanClient = {
    name: reader.text('name'),
    model: reader.choice('model', modelNames),
    command: reader.texts('command'),
    timeoutMs: reader.duration(reader.has('timeoutMs') ? 'timeoutMs' : 'timeout', { min: 10, max: 86_400_000 }, 60_000),
    ...(reader.take('pod') === undefined ? {} : { pod: parsePodRef(reader, 'pod') }),
  }
  reader.end()
  // It names the file of the saved history.
  if (!/^\w[\w.-]{0,62}$/.test(client.name))
    refusePlan(reader.at('name'), `is ${show(client.name)}, but must be at most 63 letters, digits, dots, dashes and underscores`)
  return client
}
