/** Parses the two extensions that hold GeneralNames: alternative names (RFC 5280 §4.2.1.6) and name constraints (§4.2.1.10). */
import { nameTags } from '../der.js'
import type { DerElement, DerReader } from './der-reader.js'
import { decodeAscii } from './distinguished-name.js'
import { isDomain, isIp, mailboxOf, uriHostOf } from './name-syntax.js'

/** The forms of name that Go reads. */
export interface GeneralNames {
  readonly dnsNames: readonly string[]
  readonly emailAddresses: readonly string[]
  readonly uris: readonly string[]
  readonly ipAddresses: readonly Uint8Array[]
}

/**
 * The name constraints of a CA. Their entries differ from plain names: a URI entry is a domain, an email entry is a mailbox or a domain,
 * and an IP entry is an address followed by its mask.
 */
export interface NameConstraints {
  readonly permitted: GeneralNames
  readonly excluded: GeneralNames
  /** Whether the extension also constrains a form of name that is not checked, such as directory names. */
  readonly hasOtherForms: boolean
}

const subtreeTags = { permitted: 0xa0, excluded: 0xa1 } as const

export const noNames: GeneralNames = { dnsNames: [], emailAddresses: [], uris: [], ipAddresses: [] }

export const countNames = ({ dnsNames, emailAddresses, uris, ipAddresses }: GeneralNames): number =>
  dnsNames.length + emailAddresses.length + uris.length + ipAddresses.length

/** Parses a subjectAltName. The syntax of DNS names and email addresses is not checked here, as it matters only under a name constraint. */
export function readAlternativeNames(value: DerReader): GeneralNames {
  const elements = value.list((items) => items.element())
  const names = groupByForm(elements, value)
  for (const uri of names.uris) if (uriHostOf(uri) === undefined) value.fail(`cannot parse URI ${JSON.stringify(uri)}`)
  for (const { length } of names.ipAddresses) if (length !== 4 && length !== 16) value.fail(`cannot parse IP address of length ${length}`)
  return names
}

export function readNameConstraints(value: DerReader): NameConstraints {
  const fields = value.enter()
  const readSubtrees = (tag: number): DerElement[] => (fields.nextTag === tag ? fields.list((items) => items.enter().element(), tag) : [])
  const permitted = readSubtrees(subtreeTags.permitted)
  const excluded = readSubtrees(subtreeTags.excluded)
  fields.expectEnd()
  value.expectEnd()
  if (permitted.length + excluded.length === 0) value.fail('it is empty')
  return {
    permitted: constraintsOf(permitted, value),
    excluded: constraintsOf(excluded, value),
    hasOtherForms: [...permitted, ...excluded].some(({ tag }) => !Object.values<number>(nameTags).includes(tag)),
  }
}

function groupByForm(names: readonly DerElement[], source: DerReader): GeneralNames {
  const tagged = (wanted: number): Uint8Array[] => names.filter(({ tag }) => tag === wanted).map(({ content }) => content)
  const texts = (tag: number): string[] => tagged(tag).map((bytes) => decodeAscii(bytes) ?? source.fail('a name is not ASCII'))
  return {
    dnsNames: texts(nameTags.dns),
    emailAddresses: texts(nameTags.email),
    uris: texts(nameTags.uri),
    ipAddresses: tagged(nameTags.ip),
  }
}

function constraintsOf(subtrees: readonly DerElement[], source: DerReader): GeneralNames {
  const names = groupByForm(subtrees, source)
  const invalid =
    names.dnsNames.find((name) => !isDomainConstraint(name)) ??
    names.emailAddresses.find((name) => (name.includes('@') ? !mailboxOf(name) : !isDomainConstraint(name))) ??
    names.uris.find((name) => isIp(name) || !isDomainConstraint(name))
  if (invalid !== undefined) source.fail(`cannot parse ${JSON.stringify(invalid)}`)
  if (!names.ipAddresses.every(isIpRange)) source.fail('invalid IP range')
  return names
}

/** A domain that may have a leading dot. */
const isDomainConstraint = (name: string): boolean => name !== '.' && isDomain(name.replace(/^\./, ''))

function isIpRange(range: Uint8Array): boolean {
  if (range.length !== 8 && range.length !== 32) return false
  const maskBits = Array.from(range.subarray(range.length / 2), (byte) => byte.toString(2).padStart(8, '0'))
  return /^1*0*$/.test(maskBits.join(''))
}
