/** Parses the extensions that Go knows (RFC 5280 §4.2). A malformed one makes the certificate invalid, even if nothing uses it. */
import { DerError, derTags, nameTags } from '../der.js'
import { base128Numbers, DerReader } from './der-reader.js'
import { countNames, type GeneralNames, type NameConstraints, noNames, readAlternativeNames, readNameConstraints } from './general-names.js'

export interface Extension {
  readonly id: string
  readonly isCritical: boolean
  readonly value: Uint8Array
}

/** The values of a certificate's extensions. Each number is a limit on a count of certificates, and is Infinity if there is no limit. */
export interface ExtensionValues extends GeneralNames {
  /** Whether the basic constraints mark the certificate as a CA. */
  readonly isAuthority: boolean
  readonly pathLengthMax: number
  /** Whether the key usage includes keyCertSign, or is unrestricted. */
  readonly maySignCertificates: boolean
  readonly extendedKeyUsages: readonly string[]
  readonly subjectKeyId: Uint8Array
  readonly authorityKeyId: Uint8Array
  readonly nameConstraints?: NameConstraints
  readonly policies: readonly PolicyId[]
  readonly policyMappings: readonly { readonly from: PolicyId; readonly to: PolicyId }[]
  readonly requireExplicitPolicy: number
  readonly inhibitPolicyMapping: number
  readonly inhibitAnyPolicy: number
  readonly hasUnhandledCriticalExtension: boolean
}

/** A policy's object identifier, as its bytes joined by commas. It is not decoded, because its arcs may be too large for a number. */
export type PolicyId = string

export const subjectAltNameId = '2.5.29.17'
const unlimited = Number.POSITIVE_INFINITY
const keyCertSign = 0b100
const tags = { keyId: 0x80, requireExplicitPolicy: 0x80, inhibitPolicyMapping: 0x81, distributionPoint: 0xa0, fullName: 0xa0 } as const

const defaults: ExtensionValues = {
  ...noNames,
  isAuthority: false,
  pathLengthMax: unlimited,
  maySignCertificates: true,
  extendedKeyUsages: [],
  subjectKeyId: new Uint8Array(),
  authorityKeyId: new Uint8Array(),
  policies: [],
  policyMappings: [],
  requireExplicitPolicy: unlimited,
  inhibitPolicyMapping: unlimited,
  inhibitAnyPolicy: unlimited,
  hasUnhandledCriticalExtension: false,
}

interface KnownExtension {
  readonly name: string
  readonly isNeverCritical?: true
  read(value: DerReader): Partial<ExtensionValues>
  /** Whether verification enforces everything in this extension, as it must if the extension is critical. Default: true. */
  isHandled?(values: ExtensionValues): boolean
}

const knownExtensions: Readonly<Record<string, KnownExtension>> = {
  '2.5.29.14': {
    name: 'subject key identifier',
    isNeverCritical: true,
    read: (value) => ({ subjectKeyId: value.element(derTags.octetString).content }),
  },
  '2.5.29.15': { name: 'key usage', read: readKeyUsage },
  [subjectAltNameId]: { name: 'subject alternative names', read: readAlternativeNames, isHandled: (names) => countNames(names) > 0 },
  '2.5.29.19': { name: 'basic constraints', read: readBasicConstraints },
  '2.5.29.30': {
    name: 'name constraints',
    read: (value) => ({ nameConstraints: readNameConstraints(value) }),
    isHandled: ({ nameConstraints }) => !nameConstraints?.hasOtherForms,
  },
  '2.5.29.31': { name: 'CRL distribution points', read: unusedList(checkDistributionPoint) },
  '2.5.29.32': { name: 'certificate policies', read: readPolicies },
  '2.5.29.33': { name: 'policy mappings', read: (value) => ({ policyMappings: value.list(readPolicyMapping) }) },
  '2.5.29.35': {
    name: 'authority key identifier',
    isNeverCritical: true,
    read: (value) => ({ authorityKeyId: value.enter().optional(tags.keyId)?.content ?? defaults.authorityKeyId }),
  },
  '2.5.29.36': { name: 'policy constraints', read: readPolicyConstraints },
  '2.5.29.37': { name: 'extended key usage', read: (value) => ({ extendedKeyUsages: value.list((ids) => ids.oid()) }) },
  '2.5.29.54': { name: 'inhibit any policy', read: (value) => ({ inhibitAnyPolicy: policyLimit(value.integer()) }) },
  '1.3.6.1.5.5.7.1.1': { name: 'authority info access', isNeverCritical: true, read: unusedList(checkAccessDescription) },
}

export function readExtension(list: DerReader): Extension {
  const fields = list.enter()
  return { id: fields.oid(), isCritical: fields.flag(), value: fields.element(derTags.octetString).content }
}

/** Indexes the extensions by their object identifier. Throws DerError if an identifier is repeated. */
export function extensionsById(extensions: readonly Extension[]): Map<string, Extension> {
  const byId = new Map<string, Extension>()
  for (const extension of extensions) {
    if (byId.has(extension.id)) throw new DerError(`x509: certificate contains duplicate extension with OID "${extension.id}"`)
    byId.set(extension.id, extension)
  }
  return byId
}

export function extensionValuesOf(extensions: readonly Extension[]): ExtensionValues {
  const values = { ...defaults }
  for (const { id, isCritical, value } of extensions) {
    const known = knownExtensions[id]
    if (isCritical && known?.isNeverCritical) throw new DerError(`x509: ${known.name} incorrectly marked critical`)
    if (known) Object.assign(values, known.read(new DerReader(value, known.name)))
    const isHandled = known !== undefined && (known.isHandled?.(values) ?? true)
    if (isCritical && !isHandled) values.hasUnhandledCriticalExtension = true
  }
  return values
}

function readKeyUsage(value: DerReader): Partial<ExtensionValues> {
  const [first = 0, second = 0] = value.bits().bytes
  // Key usage has nine bits. If none of them is set, the key is unrestricted.
  const isUnrestricted = first === 0 && second < 0x80
  return { maySignCertificates: isUnrestricted || (first & keyCertSign) !== 0 }
}

function readBasicConstraints(value: DerReader): Partial<ExtensionValues> {
  const fields = value.enter()
  const isAuthority = fields.flag()
  const pathLengthMax = fields.nextTag === derTags.integer ? fields.integer() : unlimited
  if (pathLengthMax < 0) value.fail('negative path length')
  return { isAuthority, pathLengthMax }
}

function readPolicies(value: DerReader): Partial<ExtensionValues> {
  const ids = value.list((items) => items.enter().element(derTags.oid).content)
  if (!ids.every(base128Numbers)) value.fail('invalid object identifier')
  const policies = ids.map((id) => id.join())
  if (new Set(policies).size < policies.length) value.fail('a policy is repeated')
  return { policies }
}

function readPolicyMapping(list: DerReader): { from: PolicyId; to: PolicyId } {
  const pair = list.enter()
  return { from: pair.element(derTags.oid).content.join(), to: pair.element(derTags.oid).content.join() }
}

const policyLimit = (count: number): number => (count < 0 ? unlimited : count)

function readPolicyConstraints(value: DerReader): Partial<ExtensionValues> {
  const fields = value.enter()
  const readLimit = (tag: number): number => (fields.nextTag === tag ? policyLimit(fields.integer(tag)) : unlimited)
  return { requireExplicitPolicy: readLimit(tags.requireExplicitPolicy), inhibitPolicyMapping: readLimit(tags.inhibitPolicyMapping) }
}

/** Returns a reader for an extension that is a list. It checks the syntax of each item, and keeps no values. */
function unusedList(checkItem: (fields: DerReader) => void): KnownExtension['read'] {
  return (value) => {
    value.list((items) => checkItem(items.enter()))
    return {}
  }
}

function checkDistributionPoint(fields: DerReader): void {
  const names = fields.enterOptional(tags.distributionPoint)?.enter(tags.fullName)
  while (names?.nextTag === nameTags.uri) names.element()
}

function checkAccessDescription(fields: DerReader): void {
  fields.oid()
  fields.optional(nameTags.uri)
}
