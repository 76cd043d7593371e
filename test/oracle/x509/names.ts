/** Random names for certificates. The vocabulary is small, so that a name often matches a name constraint or a requested host. */

import { derOid, derTags, derValue, nameTags, derSequence as seq } from '../../../src/base/pki/der.js'
import { ipBytes } from '../../../src/base/pki/x509.js'
import type { Random } from '../../../src/base/random.js'
import { attributeIds, set, text } from './drafts.js'

export const several = <Item>(random: Random, min: number, max: number, make: () => Item): Item[] =>
  Array.from({ length: random.between(min, max) }, make)

const typos = [...'..**@@::/%[]"\\#?-_ 0A^<\0\t\n\x7f\xe9', '', '', '//', '%25', '%41', '%c3']

/** Sometimes inserts or replaces characters. */
function misspell(random: Random, name: string): string {
  if (!random.chance(0.15)) return name
  const at = random.between(0, name.length)
  return misspell(random, name.slice(0, at) + random.pick(typos) + name.slice(at + random.below(2)))
}

const prefixes = ['', '', '', 'x.', 'X.', 'y.x.', 'x', 'x', 'y.x', '*.', '*.', '*x.', '-x.']
const domain = (random: Random): string => random.pick(prefixes) + random.pick(['a.test', 'a.test', 'a.test', 'A.Test', 'b.test', 'test'])
const oddDomains = ['', '*', '.', 'a.test.', '.a.test', '10.0.0.1', '10.0.0.01', '::1']
const anyDomain = (random: Random): string => (random.chance(0.12) ? random.pick(oddDomains) : domain(random))
const domainConstraint = (random: Random): string => random.pick(['', '', '.']) + random.pick(['a.test', anyDomain(random)])
const locals = ['u', 'u', 'u', 'U', '"u"', '\\u', 'u.v', 'u..v', '"u@b"', '"\\" "', '""']
const mailbox = (random: Random): string => `${random.pick(locals)}@${random.pick(['a.test', anyDomain(random)])}`
const ips = ['10.0.0.1', '10.0.0.129', '10.1.0.1', '11.0.0.1', '2001:db8::1', '2001:db9::1', '::1', '::ffff:10.0.0.1']

function uri(random: Random): string {
  const rarely = (choices: string[], usual = ''): string => (random.chance(0.2) ? random.pick(choices) : usual)
  return [
    rarely(['//', '///', 'urn:', 'file:/', '', 'HTTP://'], random.pick(['spiffe://', 'https://'])),
    rarely(['u@', 'u:p%41@', 'b.test@', 'b.test\\@']),
    rarely(['[::1]', '[fe80::1%25eth0]', '[10.0.0.1]', '[::ffff:10.0.0.1]', '1234', 'b.test:1,a.test'], anyDomain(random)),
    rarely([':443', ':', ':99999', ':x']),
    rarely(['/p', '/%41', '?q=%', '#f', '/a:b?c#%41']),
  ].join('')
}

function ipRange(random: Random): Uint8Array {
  const ip = ipBytes(random.pick(ips))
  const bits = random.pick([0, 8, 16, 25, 32, 104, 128])
  const mask = ip.map((_, i) => 0xff00 >> Math.min(8, Math.max(0, bits - 8 * i)))
  return derValue(nameTags.ip, random.chance(0.05) ? ip : ip.map((byte, i) => byte & mask[i]), random.chance(0.03) ? ip : mask)
}

/** An otherName, a directory name, a registered identifier, or a DNS name with the wrong kind of tag. */
const otherForm = (random: Random): Uint8Array => derValue(random.pick([0xa0, 0xa4, 0x88, 0xa2, 0x02]), seq())

export type NameForm = keyof typeof nameTags | 'other'
export const nameForms: readonly NameForm[] = ['dns', 'dns', 'email', 'email', 'uri', 'uri', 'ip', 'ip', 'other']

export function alternativeName(random: Random, form: NameForm): Uint8Array {
  if (form === 'other') return otherForm(random)
  if (form === 'ip') return derValue(nameTags.ip, ipBytes(random.pick(ips)).subarray(random.chance(0.02) ? 1 : 0))
  return text(nameTags[form], misspell(random, { dns: anyDomain, email: mailbox, uri }[form](random)))
}

export function constraint(random: Random, form: NameForm): Uint8Array {
  if (form === 'other') return otherForm(random)
  if (form === 'ip') return ipRange(random)
  return text(nameTags[form], misspell(random, form === 'email' && random.chance(0.5) ? mailbox(random) : domainConstraint(random)))
}

export const host = (random: Random, form: NameForm): string =>
  form === 'ip' ? random.pick(ips) : misspell(random, anyDomain(random)) + random.pick(['', '', '', '.'])

const values = ['ann', 'system:masters', 'a, b + c', '12 3', '', 'Zoë', '*&', 'a_b', 'ann\0', '\ufeffann', '\u{1f600}', '\uffff', '\ufdd0']
const [visibleString, universalString] = [0x1a, 0x1c]

function attributeValue(random: Random): Uint8Array {
  const value = random.pick(values)
  if (random.chance(0.7)) return derValue(derTags.utf8String, Buffer.from(value))
  return random.pick([
    text(derTags.t61String, value),
    text(derTags.printableString, misspell(random, value)),
    text(random.pick([derTags.ia5String, derTags.numericString, derTags.utf8String]), value),
    text(random.pick([visibleString, ...Object.values(derTags)]), value),
    text(universalString, value.replace(/./g, '\0\0\0$&')),
    derValue(derTags.bmpString, Buffer.from(value, 'utf16le').swap16()),
  ])
}

export function distinguishedName(random: Random): Uint8Array {
  const attribute = (): Uint8Array => seq(derOid(random.pick(Object.values(attributeIds))), attributeValue(random))
  return seq(...several(random, 0, 4, () => set(...several(random, 0, 2, attribute))))
}
