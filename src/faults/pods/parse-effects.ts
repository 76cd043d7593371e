/** Strict parsers for the nested settings of pod faults. Each accepts its own output, because plans travel as JSON. */

import type { HttpEffect, Stressors } from '../../base/pod-effects.js'
import { parseCidr } from '../../kubernetes/api/validation/ip.js'
import { type PlanReader, refusePlan } from '../plan/plan-reader.js'
import { show } from '../verdicts/report/parts.js'

const token = /^[\w!#$%&'*+.^`|~-]+$/
const positive = { min: 1, max: 2 ** 32 - 1 }

function matching(reader: PlanReader, name: string, pattern: RegExp, expected: string): string {
  const value = reader.required(name)
  return typeof value === 'string' && pattern.test(value)
    ? value
    : refusePlan(reader.at(name), `is ${show(value)}, but must be ${expected}`)
}

/** Chaos Mesh writes percentages as strings. */
export function percent(reader: PlanReader, name: string): number {
  const value = Number(reader.required(name))
  return value >= 0 && value <= 100 ? value : refusePlan(reader.at(name), `is ${show(reader.take(name))}, but must be a percentage`)
}

const rate = (reader: PlanReader): string => matching(reader, 'rate', /^\d+[kmgt]?(bit|bps)$/i, 'a rate such as 1mbps or 500kbit')

export function parseProbability(reader: PlanReader, field: string): object {
  return { [field]: percent(reader, field), ...reader.optional({ correlation: (name) => percent(reader, name) }) }
}

export function parseDelay(reader: PlanReader): object {
  const time = (name: string) => reader.duration(name, { min: 0, max: 3_600_000 })
  const reorder = (name: string) => {
    const own = reader.object(name)
    if (time('latency') === 0) refusePlan(own.path, 'needs a latency above zero')
    return { gap: own.integer('gap', { min: 0 }, 0), ...parseProbability(own, name) }
  }
  return { latency: time('latency'), ...reader.optional({ jitter: time, correlation: (name) => percent(reader, name), reorder }) }
}

export const parseRate = (reader: PlanReader): object => ({ rate: rate(reader), ...reader.optional({}) })

export function parseBandwidth(reader: PlanReader): object {
  const bytes = (name: string) => reader.integer(name, positive)
  if (reader.has('peakrate') !== reader.has('minburst')) refusePlan(reader.path, 'must set both peakrate and minburst, or neither')
  return { rate: rate(reader), limit: bytes('limit'), buffer: bytes('buffer'), ...reader.optional({ peakrate: bytes, minburst: bytes }) }
}

export function parseExternalTargets(reader: PlanReader, name: string): readonly string[] {
  return reader.texts(name).map((text) => {
    const [, host = '', port = '1'] = /^([\w./-]+)(?::(\d+))?$/.exec(text) ?? []
    const isHost = /^[\d./]*$/.test(host) ? parseCidr(host.includes('/') ? host : `${host}/32`) !== undefined : !host.includes('/')
    if (isHost && Number(port) >= 1 && Number(port) <= 65_535) return text
    return refusePlan(reader.at(name), `contains ${show(text)}, which is not an IPv4 address, a range or a host name with an optional port`)
  })
}

export function parsePatterns(reader: PlanReader, name: string): readonly string[] {
  const patterns = show(reader.take(name)) === '[]' ? [] : reader.texts(name)
  const wrong = patterns.find((pattern) => !/^[\w.?-]*\*?$/.test(pattern))
  return wrong === undefined
    ? patterns
    : refusePlan(reader.at(name), `contains ${show(wrong)}, but must be domain names, with * only at the end`)
}

export function parseStressors(reader: PlanReader): Stressors {
  const workers = (own: PlanReader): number => {
    if (own.has('options')) refusePlan(own.at('options'), 'is not supported: Troupe does not run stress-ng')
    return own.integer('workers', { min: 1, max: 64 }, 1)
  }
  const cpu = (own: PlanReader) => ({ workers: workers(own), ...own.optional({ load: (name) => own.integer(name, { min: 0, max: 100 }) }) })
  const memory = (own: PlanReader) => ({
    workers: workers(own),
    ...own.optional({ size: (name) => parseSize(own, name), oomScoreAdj: (name) => own.integer(name, { min: -1000, max: 1000 }) }),
  })
  const stressors = reader.optional({ cpu: (name) => cpu(reader.object(name)), memory: (name) => memory(reader.object(name)) })
  return stressors.cpu || stressors.memory ? stressors : refusePlan(reader.path, 'must set cpu or memory')
}

function parseSize(reader: PlanReader, name: string): number | string {
  const text = String(reader.take(name))
  if (/^(100|\d\d?)%$/.test(text)) return text
  const [, amount, unit = ' ', binary] = /^(\d+(?:\.\d+)?) ?(?:([kmgt])(i)?)?b?$/i.exec(text) ?? []
  if (amount === undefined) refusePlan(reader.at(name), `is ${show(text)}, but must be a size such as 256MB, or a percentage`)
  return Math.round(Number(amount) * (binary ? 1024 : 1000) ** ' kmgt'.indexOf(unit.toLowerCase()))
}

function checkHeaders<T extends readonly (readonly [string, string])[]>(headers: T, path: string): T {
  const wrong = headers.find(([name, value]) => !token.test(name) || /[^\t -~]/.test(value))
  return wrong ? refusePlan(path, `contains ${show(wrong)}, which is not a valid HTTP header`) : headers
}

export function parseReplace(reader: PlanReader): HttpEffect['replace'] {
  return reader.optional({
    path: (name) => matching(reader, name, /^\/[!-~]*$/, 'a path that begins with /'),
    method: (name) => matching(reader, name, token, 'an HTTP method'),
    code: (name) => reader.integer(name, { min: 200, max: 599 }),
    body: (name) => matching(reader, name, /^[A-Za-z0-9+/]*={0,2}$/, 'base64'),
    queries: (name) => reader.stringMap(name),
    headers: (name) => Object.fromEntries(checkHeaders(Object.entries(reader.stringMap(name)), reader.at(name))),
  })
}

export function parsePatch(reader: PlanReader): HttpEffect['patch'] {
  const isPair = (pair: unknown): pair is [string, string] =>
    Array.isArray(pair) && pair.length === 2 && pair.every((one) => typeof one === 'string')
  const pairs = (name: string) =>
    reader.list(name).map((pair) => (isPair(pair) ? pair : refusePlan(reader.at(name), 'must be a list of [name, value] pairs')))
  const body = (own: PlanReader) => {
    const patch = { type: own.choice('type', ['JSON']), value: own.text('value') }
    own.end()
    try {
      JSON.parse(patch.value)
    } catch {
      refusePlan(own.at('value'), 'is not valid JSON')
    }
    return patch
  }
  return reader.optional({
    body: (name) => body(reader.object(name)),
    queries: pairs,
    headers: (name) => checkHeaders(pairs(name), reader.at(name)),
  })
}
