/** Encodes and decodes DNS messages with dns-packet. */
import packet from 'dns-packet'
import { type DnsRecord, type DnsResponse, type Question, type RecordData, type ResponseCode, responseCodes } from '../message.js'

/** The UDP payload size that every client accepts, and the largest that this server sends (RFC 1035, 6891). */
const datagramBytesMin = 512
const datagramBytesMax = 4_096
const messageBytesMax = 65_535
const opcodeBits = 0x7800
const dnssecOk = 0x8000

/** Names whose labels survive decoding and encoding unchanged. '.' is the root. */
const namePattern = /^(\.|[!-\-/-~]+(\.[!-\-/-~]+)*)$/

export interface ReadQuery {
  readonly id: number
  readonly flags: number
  /** Absent if the query is rejected with the code `refusal`. */
  readonly question?: Question
  readonly refusal: ResponseCode
  /** The question of a rejected query, if it could be read. The response repeats it. */
  readonly refused?: packet.Question
  /** The client's EDNS UDP payload size, if it sent one. */
  readonly datagramBytes?: number
  /** The EDNS DO bit. */
  readonly wantsDnssec?: boolean
}

/** Parses a query. Returns undefined for a truncated header or a response. These are ignored, so that two servers cannot loop. */
export function readQuery(bytes: Uint8Array): ReadQuery | undefined {
  const buffer = asBuffer(bytes)
  if (buffer.length < 12 || buffer.readUInt16BE(2) & 0x8000) return undefined
  const id = buffer.readUInt16BE(0)
  const flags = buffer.readUInt16BE(2)
  const { questions: [first] = [], additionals = [] } = decodeQuery(buffer) ?? {}
  const asked = first && namePattern.test(first.name) ? first : undefined
  const options = additionals.filter((one) => one.type === 'OPT')
  const [option] = options
  const read = { id, flags, ...(option && { datagramBytes: option.udpPayloadSize, wantsDnssec: option.flag_do }) }
  // dns-packet cannot encode a class that it does not know.
  const refused = asked?.class?.startsWith('UNKNOWN') ? undefined : asked
  const refuse = (refusal: ResponseCode): ReadQuery => ({ ...read, refusal, ...(refused && { refused }) })
  // RFC 6891, 6.1.1 to 6.1.3.
  if (options.length > 1 || (option && option.name !== '.')) return refuse('FORMERR')
  if (option?.ednsVersion) return refuse('BADVERS')
  if (flags & opcodeBits) return refuse('NOTIMP')
  if (!asked) return refuse('FORMERR')
  if (asked.class !== 'IN') return refuse('REFUSED')
  return { ...read, question: { name: asked.name === '.' ? '' : asked.name, type: asked.type }, refusal: 'SERVFAIL' }
}

/** Expects at most one question, no answer or authority records, and at most four additional ones. Rejects other counts before decoding. */
function decodeQuery(buffer: Buffer): packet.Packet | undefined {
  if (buffer.readUInt16BE(4) > 1 || buffer.readUInt32BE(6) !== 0 || buffer.readUInt16BE(10) > 4) return undefined
  try {
    return packet.decode(buffer)
  } catch {
    return undefined
  }
}

/**
 * Encodes the response to a query. Records that exceed the size limit of the transport are dropped, and the response is marked as
 * truncated.
 */
export function writeResponse(query: ReadQuery, response: DnsResponse, protocol: 'udp' | 'tcp'): Uint8Array {
  const { id, flags, question, refused, datagramBytes, wantsDnssec } = query
  const code = response.code === 'BADVERS' ? 16 : responseCodes.indexOf(response.code)
  const limit =
    protocol === 'tcp' ? messageBytesMax : Math.min(datagramBytesMax, Math.max(datagramBytesMin, datagramBytes ?? datagramBytesMin))
  // The response repeats the DO bit, although its records have no signatures (RFC 3225, 3).
  const edns = { ...optionRecord, extendedRcode: code >> 4, flags: wantsDnssec ? dnssecOk : 0 }
  const option = datagramBytes === undefined ? undefined : encodeRecord(edns)
  const questions = question ? [{ name: question.name || '.', type: question.type as packet.RecordType }] : refused ? [refused] : []
  const head = packet.encode({
    type: 'response',
    id,
    flags:
      (code & 0xf) |
      (flags & (opcodeBits | packet.RECURSION_DESIRED | packet.CHECKING_DISABLED)) |
      packet.RECURSION_AVAILABLE |
      (response.authoritative ? packet.AUTHORITATIVE_ANSWER : 0),
    questions,
  })
  const message = Buffer.alloc(limit)
  let length = head.copy(message)
  const append = (section: Section, record: Buffer): void => {
    length += record.copy(message, length)
    message.writeUInt16BE(message.readUInt16BE(countOffsets[section]) + 1, countOffsets[section])
  }
  for (const { section, record } of sections.flatMap((section) => response[section].map((record) => ({ section, record })))) {
    const bytes = compressed(encodeRecord(toPacket(record)), message.subarray(0, length))
    if (length + bytes.length + (option?.length ?? 0) > limit) {
      message.writeUInt16BE(message.readUInt16BE(2) | packet.TRUNCATED_RESPONSE, 2)
      break
    }
    append(section, bytes)
  }
  if (option) append('additionals', option)
  return message.subarray(0, length)
}

const headerBytes = 12
const sections = ['answers', 'authorities', 'additionals'] as const
type Section = (typeof sections)[number]
/** Where the header counts each section's records. */
const countOffsets = { answers: 6, authorities: 8, additionals: 10 }
const pointerOffsetMax = 0x3fff

const encodeRecord = (record: packet.Answer): Buffer => packet.encode({ answers: [record] }).subarray(headerBytes)

/**
 * Replaces the record's name with a pointer to an earlier copy (RFC 1035, 4.1.4), which dns-packet cannot do. A datagram then holds three
 * times as many addresses, and some resolvers never retry over TCP.
 */
function compressed(record: Buffer, before: Buffer): Buffer {
  const name = record.subarray(0, record.indexOf(0) + 1)
  const offset = before.subarray(0, pointerOffsetMax).indexOf(name, headerBytes)
  if (offset < 0 || name.length === 1) return record
  return Buffer.concat([Uint8Array.of(0xc0 | (offset >> 8), offset & 0xff), record.subarray(name.length)])
}

const optionRecord: packet.OptAnswer = {
  type: 'OPT',
  name: '.',
  udpPayloadSize: datagramBytesMax,
  extendedRcode: 0,
  ednsVersion: 0,
  flags: 0,
  flag_do: false,
  options: [],
}

function toPacket({ name, ttl, data }: DnsRecord): packet.Answer {
  switch (data.type) {
    case 'A':
    case 'AAAA':
      return { name, ttl, type: data.type, data: data.address }
    case 'CNAME':
    case 'NS':
    case 'PTR':
      return { name, ttl, type: data.type, data: data.target }
    case 'TXT':
      return { name, ttl, type: 'TXT', data: textChunks(data.text) }
    case 'opaque':
      return { name, ttl, type: data.recordType, data: data.value } as packet.Answer
    case 'SRV': {
      const { priority, weight, port, target } = data
      return { name, ttl, type: 'SRV', data: { priority, weight, port, target } }
    }
    case 'SOA': {
      const { primary: mname, mailbox: rname, serial, ttl: minimum } = data
      return { name, ttl, type: 'SOA', data: { mname, rname, serial, refresh: 7_200, retry: 1_800, expire: 86_400, minimum } }
    }
  }
}

/** A TXT record consists of strings of at most 255 bytes. */
function textChunks(text: string): Buffer[] {
  const bytes = Buffer.from(text)
  return Array.from({ length: Math.max(1, Math.ceil(bytes.length / 255)) }, (_, i) => bytes.subarray(i * 255, (i + 1) * 255))
}

/** Encodes a query with this ID. */
export function writeQuery(id: number, { name, type }: Question): Uint8Array {
  return packet.encode({
    type: 'query',
    id,
    flags: packet.RECURSION_DESIRED,
    questions: [{ name, type: type as packet.RecordType }],
    additionals: [optionRecord],
  })
}

/** Decodes a resolver's response. Returns undefined if it is malformed. */
export function readResponse(bytes: Uint8Array): DnsResponse | undefined {
  try {
    const buffer = asBuffer(bytes)
    const { answers = [], authorities = [], additionals = [], flag_aa: authoritative } = packet.decode(buffer)
    // An extended code, such as BADVERS, can look like NOERROR in the header.
    const isExtended = additionals.some((one) => one.type === 'OPT' && one.extendedRcode > 0)
    const code = (isExtended ? undefined : responseCodes[buffer.readUInt16BE(2) & 0xf]) ?? 'SERVFAIL'
    return { code, authoritative, answers: answers.flatMap(fromPacket), authorities: authorities.flatMap(fromPacket), additionals: [] }
  } catch {
    return undefined
  }
}

function fromPacket(record: packet.Answer): DnsRecord[] {
  const data = dataOf(record)
  return data && 'ttl' in record ? [{ name: record.name, ttl: record.ttl ?? 0, data }] : []
}

function dataOf(record: packet.Answer): RecordData | undefined {
  switch (record.type) {
    case 'A':
    case 'AAAA':
      return { type: record.type, address: record.data }
    case 'CNAME':
    case 'NS':
    case 'PTR':
      return { type: record.type, target: record.data }
    case 'SRV': {
      const { priority = 0, weight = 0, port, target } = record.data
      return { type: 'SRV', priority, weight, port, target }
    }
    case 'OPT':
      return undefined
    default:
      return { type: 'opaque', recordType: record.type, value: record.data }
  }
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
