/**
 * The records of the cluster's domain. Follows the Kubernetes DNS specification (kubernetes/dns/docs/specification.md, schema 1.1.0), and
 * CoreDNS's kubernetes plugin where that is silent, also in the choice between NXDOMAIN and an empty answer. test/oracle/dns.test.ts
 * compares the two. The functions are pure.
 */
import { addressOfReverse, addressRecord } from './addresses.js'
import { type DnsRecord, type DnsResponse, emptyResponse, type Question, type RecordData } from './message.js'
import { hostsAt, type Target, targetsOf, type ZoneSource } from './targets.js'

export interface Zone {
  /** The cluster's domain, another name for it, or a reverse zone. */
  readonly name: string
  /** The domain into which PTR records point. */
  readonly domain: string
  /** Seconds. */
  readonly ttl: number
  readonly source: ZoneSource
}

interface Found {
  readonly answers: readonly DnsRecord[]
  readonly additionals?: readonly DnsRecord[]
}

export const defaultTtl = 5
const schemaVersion = { ttl: 28_800, data: { type: 'TXT', text: '1.1.0' } } as const
const nameServer = 'kube-dns.kube-system.svc'
/** The name server's name in the SOA record. */
const primary = 'ns.dns'
const aliasesMax = 11
const noData: Found = { answers: [] }

/** Answers a question about `domain`, or a reverse lookup of a cluster address. Returns undefined for other names. */
export function lookUp(domain: string, source: ZoneSource, question: Question): DnsResponse | undefined {
  const zone = { name: domain, domain, ttl: defaultTtl, source }
  if (relativeName(zone, question.name) !== undefined) return answerFrom(zone, question)
  const reverse = question.type === 'PTR' ? answerFrom(zone, question) : undefined
  return reverse?.answers.length ? reverse : undefined
}

/** Answers for a name in the zone. A CNAME that leaves the zone is for the caller to follow. */
export function answerFrom(zone: Zone, question: Question): DnsResponse {
  if (question.type === 'AXFR' || question.type === 'IXFR') return emptyResponse('REFUSED')
  const asQueried = { ...zone, name: question.name.slice(-zone.name.length) }
  const found = find(asQueried, question)
  const { answers, additionals = [] } = found ?? noData
  return {
    code: found ? 'NOERROR' : 'NXDOMAIN',
    authoritative: true,
    answers: distinct(answers),
    authorities: answers.length > 0 ? [] : [startOfAuthority(asQueried)],
    additionals: distinct(additionals),
  }
}

const distinct = (records: readonly DnsRecord[]): DnsRecord[] => [...new Map(records.map((one) => [JSON.stringify(one), one])).values()]

/** In lower case. It is '' for the zone itself, and undefined outside it. */
function relativeName(zone: Zone, name: string): string | undefined {
  const full = `.${name.toLowerCase()}`
  const suffix = `.${zone.name.toLowerCase()}`
  return full.endsWith(suffix) ? full.slice(1, -suffix.length) : undefined
}

/** Returns undefined if the name does not exist. `aliases` counts the CNAMEs that led to it. */
function find(zone: Zone, question: Question, aliases = 0): Found | undefined {
  const { name, type } = question
  const relative = relativeName(zone, name) ?? ''
  const withData = (all: readonly RecordData[]): Found => ({ answers: all.map((data) => ({ name, ttl: zone.ttl, data })) })
  const address = type === 'PTR' && addressOfReverse(name.toLowerCase())
  if (address) {
    const hosts = hostsAt(zone.source, address)
    return hosts.length > 0 ? withData(hosts.map((host) => ({ type: 'PTR', target: `${host}.${zone.domain}` }))) : undefined
  }
  if (type === 'SOA') return relative === '' ? { answers: [startOfAuthority(zone)] } : noData
  if (type === 'NS' && relative === '') {
    const additionals = glue(zone, targetsOf(zone.source, nameServer) ?? [])
    return { ...withData([{ type, target: `${nameServer}.${zone.name}` }]), additionals }
  }
  if (type === 'TXT' && relative === 'dns-version') return { answers: [{ name, ...schemaVersion }] }
  const isPrimary = relative === primary && type !== 'TXT' && type !== 'PTR'
  const targets = targetsOf(zone.source, isPrimary ? nameServer : relative)
  if (!targets || (type === 'TXT' && targets.length === 0)) return undefined
  const addresses = targets.flatMap((target) => addressRecord(target.address) ?? [])
  const [first] = targets
  if (first && addresses.length === 0) return alias(zone, question, first.address.replace(/\.$/, ''), aliases)
  if (type === 'SRV' && !isPrimary) return serviceLocations(zone, name, targets)
  return withData(addresses.filter((data) => data.type === type))
}

/** A CNAME within the zone is given only if it leads to an answer. */
function alias(zone: Zone, { name, type }: Question, target: string, aliases: number): Found {
  const record: DnsRecord = { name, ttl: zone.ttl, data: { type: 'CNAME', target } }
  if (!['A', 'AAAA', 'CNAME'].includes(type) || aliases === aliasesMax) return noData
  if (type === 'CNAME' || relativeName(zone, target) === undefined) return { answers: [record] }
  const { answers } = find(zone, { name: target, type }, aliases + 1) ?? noData
  return answers.length > 0 ? { answers: [record, ...answers] } : noData
}

function serviceLocations(zone: Zone, name: string, targets: readonly Target[]): Found {
  const atAddresses = targets.filter(({ address }) => addressRecord(address))
  const weight = Math.max(1, Math.floor(100 / atAddresses.length))
  const served = atAddresses.filter(({ port }) => port?.port !== undefined)
  return {
    answers: served.map(({ host, port }) => ({
      name,
      ttl: zone.ttl,
      data: { type: 'SRV', priority: 0, weight, port: port?.port ?? 0, target: `${host}.${zone.name}` },
    })),
    additionals: glue(zone, served),
  }
}

/** The address records of the hosts that an answer names. */
function glue({ name, ttl }: Zone, targets: readonly Target[]): DnsRecord[] {
  return targets.flatMap(({ host, address }) => {
    const data = addressRecord(address)
    return data ? [{ name: `${host}.${name}`, ttl, data }] : []
  })
}

function startOfAuthority({ name, ttl }: Zone): DnsRecord {
  return {
    name,
    ttl: Math.min(ttl, 300),
    data: { type: 'SOA', primary: `${primary}.${name}`, mailbox: `hostmaster.${name}`, serial: 1, ttl },
  }
}
