/** CoreDNS's template plugin. Of Go's template language it has only the fields, without functions, pipes or conditions. */
import type { Regex } from '../../../api/regex.js'
import { addressRecord } from '../addresses.js'
import { type DnsRecord, emptyResponse, type RecordData, responseCodes } from '../message.js'
import {
  followAlias,
  isDomainName,
  normalize,
  type PluginFactory,
  parseSeconds,
  safeFallthrough,
  unsupported,
  zoneOf,
  zonesOr,
} from './plugin.js'
import { parsePattern } from './rewrite.js'
import { CorefileError } from './syntax.js'

/** The values of a template's fields, such as `Name` or `Group.host`. */
type Fields = (field: string) => string

const sections = { answer: 'answers', authority: 'authorities', additional: 'additionals' } as const
const action = /\{\{(.*?)\}\}/g

export const template: PluginFactory = (directive, setup) => {
  const [recordClass = '', type = '', ...given] = directive.args
  if (!/^(IN|ANY)$/.test(recordClass) || !/^[A-Z][A-Z\d]*$/.test(type))
    throw new CorefileError('it needs the class IN or ANY, and a record type')
  const zones = zonesOr(given, setup.zones)
  const patterns: Regex[] = []
  const texts = { answers: [] as string[], authorities: [] as string[], additionals: [] as string[] }
  let code: (typeof responseCodes)[number] | undefined = 'NOERROR'
  for (const line of directive.block ?? []) {
    const { name, args } = line
    if (name === 'match') patterns.push(...args.map(parsePattern))
    else if (Object.hasOwn(sections, name)) texts[sections[name as keyof typeof sections]].push(...args.map(checkTemplate))
    else if (name === 'rcode') code = responseCodes.find((one) => one === args[0])
    else if (name !== 'fallthrough' && name !== 'upstream') throw unsupported(line)
    if (!code) throw unsupported(line)
  }
  const empty = { ...emptyResponse(code), authoritative: true }
  const fallthrough = patterns.length > 0 ? safeFallthrough(directive, zones, setup) : []
  if (patterns.length === 0) patterns.push(parsePattern('.*'))

  return (request, next) => {
    const { question } = request
    const name = normalize(question.name)
    const zone = zoneOf(name, zones)
    if (zone === undefined || !(type === 'ANY' || question.type === 'ANY' || question.type === type)) return next(request)
    const matcher = patterns.map((pattern) => pattern.matcher(`${name}.`)).find((one) => one.find())
    if (!matcher) return zoneOf(name, fallthrough) === undefined ? emptyResponse('SERVFAIL') : next(request)
    const plain: Record<string, string> = {
      Name: `${name}.`,
      Zone: `${zone}.`,
      Class: 'IN',
      Type: question.type === 'ANY' ? type : question.type,
    }
    const fields: Fields = (field) => {
      const group = field.replace('Group.', '')
      return plain[field] ?? matcher.group(/^\d+$/.test(group) ? Number(group) : group) ?? ''
    }
    try {
      const records = (list: readonly string[]) => list.map((text) => parseRecord(render(text, fields)))
      const { answers, authorities, additionals } = texts
      return followAlias(
        { ...empty, answers: records(answers), authorities: records(authorities), additionals: records(additionals) },
        request,
      )
    } catch {
      // The name gave no valid record, as ip-999-0-0-1 would, or the pattern lacks the group.
      return emptyResponse('SERVFAIL')
    }
  }
}

function render(text: string, fields: Fields): string {
  return text.replace(action, (whole, inner: string) => {
    const words = inner.trim().replace(/^\((.*)\)$/, '$1')
    const group = /^(?:\.Group\.|index +\.(?:Match|Group) +"?)(\w+)"?$/.exec(words)?.[1]
    const field = group ? `Group.${group}` : /^\.(Name|Zone|Class|Type)$/.exec(words)?.[1]
    if (!field) throw new CorefileError(`${whole} is not supported`)
    return fields(field)
  })
}

/** Renders the template with sample values, so that a mistake is reported before any query. */
function checkTemplate(text: string): string {
  if (text.length > 1_024) throw new CorefileError('a record has more than 1024 characters')
  const sample: Record<string, string> = { Name: 'a.example.', Zone: 'example.', Class: 'IN', Type: 'A' }
  const rendered = render(text, (field) => sample[field] ?? '1')
  // A group or the type can stand for any part of a record.
  if (!/\.(Group|Match|Type)\b/.test(text)) parseRecord(rendered)
  return text
}

/** Parses a line of a zone file: NAME [TTL] [IN] TYPE DATA. */
function parseRecord(text: string): DnsRecord {
  const words = [...text.matchAll(/"([^"]*)"|[^\s()]+/g)].map(([word, quoted]) => quoted ?? word)
  const name = parseName(words.shift())
  let ttl = 3_600
  while (/^(IN|\d+)$/i.test(words[0] ?? '')) {
    const word = words.shift()
    if (word?.toUpperCase() !== 'IN') ttl = parseSeconds(word)
  }
  const data = parseData(words.shift()?.toUpperCase() ?? '', words)
  if (!data) throw new CorefileError(`"${text}" is not a valid A, AAAA, CNAME, NS, PTR, SOA, SRV or TXT record`)
  return { name, ttl, data }
}

function parseName(text = ''): string {
  if (!text || !isDomainName(normalize(text))) throw new CorefileError(`"${text}" is not a domain name`)
  return normalize(text)
}

function parseData(type: string, words: readonly string[]): RecordData | undefined {
  const [first = ''] = words
  if (type === 'TXT') return { type, text: words.join('') }
  if (type === 'SOA' && words.length === 7)
    return { type, primary: parseName(first), mailbox: parseName(words[1]), serial: Number(words[2]) >>> 0, ttl: parseSeconds(words[6]) }
  if (type === 'SRV' && words.length === 4) {
    const [priority = 0, weight = 0, port = 0] = words.slice(0, 3).map(parseSeconds)
    return Math.max(priority, weight, port) < 65_536 ? { type, priority, weight, port, target: parseName(words[3]) } : undefined
  }
  if (words.length !== 1) return undefined
  if (type === 'CNAME' || type === 'NS' || type === 'PTR') return { type, target: parseName(first) }
  const address = addressRecord(first)
  return address?.type === type ? address : undefined
}
