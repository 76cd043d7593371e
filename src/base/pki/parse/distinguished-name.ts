/** Parses the subject and the issuer (RFC 5280 §4.1.2.4). */
import { latin1 } from '../../bytes.js'
import { derTags } from '../der.js'
import { DerReader } from './der-reader.js'

export interface NameAttribute {
  /** An object identifier. */
  readonly type: string
  readonly value: string
  /** The value in DER. */
  readonly der: Uint8Array
}

/** The attributes of a subject from which Kubernetes makes a user. */
export interface SubjectIdentity {
  /** The last common name in the subject, or '' if there is none. */
  readonly commonName: string
  readonly organizations: readonly string[]
  readonly uids: readonly string[]
}

const attributeTypes = { commonName: '2.5.4.3', organization: '2.5.4.10', uid: '1.3.6.1.4.1.57683.2' } as const

/** Returns undefined for bytes that the type of string does not allow. */
type Decode = (bytes: Uint8Array) => string | undefined

const matching = (pattern: RegExp, text: string): string | undefined => (pattern.test(text) ? text : undefined)

export const decodeAscii: Decode = (bytes) => matching(/^\p{ASCII}*$/u, latin1(bytes))

const decoders: Readonly<Record<number, Decode>> = {
  [derTags.utf8String]: decodeUtf8,
  [derTags.numericString]: (bytes) => matching(/^[\d ]*$/, latin1(bytes)),
  [derTags.printableString]: (bytes) => matching(/^[A-Za-z\d '()+,\-./:=?*&]*$/, latin1(bytes)),
  [derTags.t61String]: latin1,
  [derTags.ia5String]: decodeAscii,
  [derTags.bmpString]: decodeBmp,
}

function decodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    // Dropping a byte order mark would make two different names equal.
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    return undefined
  }
}

/** Decodes a BMPString, which is UCS-2. It may end in a zero terminator, and may not contain surrogates or noncharacters. */
function decodeBmp(bytes: Uint8Array): string | undefined {
  if (bytes.length % 2 !== 0) return undefined
  let text = ''
  for (let i = 0; i < bytes.length; i += 2) text += String.fromCharCode((bytes[i] ?? 0) * 256 + (bytes[i + 1] ?? 0))
  if (/[\ud800-\udfff\ufdd0-\ufdef\ufffe\uffff]/.test(text)) return undefined
  return text.endsWith('\0') ? text.slice(0, -1) : text
}

/** Returns the attributes in order. A value that is not a known type of string is an error, unless `skipValue` consumes it. */
export function nameAttributesOf(name: Uint8Array, skipValue?: (value: DerReader) => void): NameAttribute[] {
  function readAttribute(set: DerReader): NameAttribute[] {
    const fields = set.enter()
    const type = fields.oid()
    const decode = decoders[fields.nextTag ?? 0]
    if (decode) {
      const { der, content } = fields.element()
      return [{ type, der, value: decode(content) ?? fields.fail(`invalid characters in attribute ${type}`) }]
    }
    if (!skipValue) return fields.fail(`unsupported string type in attribute ${type}`)
    skipValue(fields)
    return []
  }
  return new DerReader(name, 'distinguished name').list((sets) => sets.list(readAttribute, derTags.set)).flat(2)
}

export function identityOf(attributes: readonly NameAttribute[]): SubjectIdentity {
  const valuesOf = (wanted: string): string[] => attributes.filter(({ type }) => type === wanted).map(({ value }) => value)
  return {
    commonName: valuesOf(attributeTypes.commonName).at(-1) ?? '',
    organizations: valuesOf(attributeTypes.organization),
    uids: valuesOf(attributeTypes.uid),
  }
}
