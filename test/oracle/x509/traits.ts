/**
 * Random variations of a draft, which is a certificate or request that has not been signed yet. A trait is a function that sets one field
 * or extension of a draft, to a value that may or may not be valid.
 */

import {
  derBits,
  derBoolean,
  derExplicit,
  derOctets,
  derOid,
  derTags,
  derTime,
  derValue,
  nameTags,
  derSequence as seq,
} from '../../../src/base/pki/der.js'
import type { Random } from '../../../src/base/random.js'
import { type Algorithm, type Draft, type ExtensionName, integer, now, text } from './drafts.js'
import { keyKinds, keyOf } from './keys.js'
import { mutateStructure } from './mutations.js'
import { alternativeName, constraint, distinguishedName, type NameForm, nameForms, several } from './names.js'

/** `form` is the kind of name, such as DNS or email, that most names and name constraints in this fuzzer case use. */
type Trait = (draft: Draft, random: Random, form: NameForm) => void

const field =
  <Name extends keyof Draft>(name: Name, make: (random: Random, draft: Draft) => Draft[Name]): Trait =>
  (draft, random) => {
    draft[name] = make(random, draft)
  }

const extension =
  (name: ExtensionName, make: (random: Random, form: NameForm) => Uint8Array): Trait =>
  (draft, random, form) => {
    draft.extensions = { ...draft.extensions, [name]: make(random, form) }
    if (random.chance(0.15)) draft.critical = [...draft.critical, name]
  }

const maybe = (random: Random, item: Uint8Array, probability = 0.5): Uint8Array[] => (random.chance(probability) ? [item] : [])
const mostly = (random: Random, form: NameForm): NameForm => (random.chance(0.85) ? form : random.pick(nameForms))
const limit = (random: Random, tag?: number): Uint8Array => integer(random.pick([0, 0, 0, 1, 1, 2, 3, -1]), tag)
const policyIds = ['1.2.3', '1.2.3', '1.2.3', '1.2.4', '1.2.4', '2.5.29.32.0']
const usageIds = ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2', '1.3.6.1.5.5.7.3.3', '2.5.29.37.0', '1.3.6.1.4.1.311.10.3.3', '1.2.3']
const location = text(nameTags.uri, 'http://a.test')

function time(random: Random): Uint8Array {
  if (random.chance(0.4)) return derTime(now + random.pick([-1000, 0, 1000]))
  const century = random.pick(['', '', '', '', '20', '20', '00', '99'])
  const date = random.pick(['300615', '300615', '491231', '500101', '690101', '000229', '280229', '290229', '301301'])
  const clock = random.pick(['120000', '120000', '120000', '235959', '1200', '240000', '115960', '120000.5'])
  const zone = random.chance(0.6) ? 'Z' : random.pick(['+0100', '-0130', '-0001', '+0000', '-0000', '+2430', '+2500', '+0060', '+01', ''])
  return text(century ? derTags.generalizedTime : derTags.utcTime, century + date + clock + zone)
}

const signatureIds = {
  ed25519: { '1.3.101.112': 'sha256' },
  ecdsa: {
    '1.2.840.10045.4.1': 'sha1',
    '1.2.840.10045.4.3.1': 'sha224',
    '1.2.840.10045.4.3.2': 'sha256',
    '1.2.840.10045.4.3.3': 'sha384',
    '1.2.840.10045.4.3.4': 'sha512',
  },
  rsa: {
    '1.2.840.113549.1.1.4': 'md5',
    '1.2.840.113549.1.1.5': 'sha1',
    '1.3.14.3.2.29': 'sha1',
    '1.2.840.113549.1.1.11': 'sha256',
    '1.2.840.113549.1.1.12': 'sha384',
    '1.2.840.113549.1.1.13': 'sha512',
    '1.2.840.113549.1.1.14': 'sha224',
  },
}

function algorithm(random: Random, draft: Draft): Algorithm {
  const type = random.chance(0.85) ? (draft.issuer ?? draft).key.type : random.pick(Object.keys(signatureIds))
  if (type === 'rsa' && random.chance(0.5)) return pss(random)
  const [id, digest] = random.pick(Object.entries<string>(signatureIds[type]))
  return { identifier: seq(derOid(id), ...maybe(random, random.pick([derValue(5), integer(1)]), 0.3)), digest }
}

function pss(random: Random): Algorithm {
  const sizes = [32, 48, 64, 28]
  const size = random.pick(sizes)
  const usuallySize = (): number => (random.chance(0.85) ? size : random.pick(sizes))
  const digestOf = (bytes: number): Uint8Array =>
    seq(derOid(`2.16.840.1.101.3.4.2.${sizes.indexOf(bytes) + 1}`), ...maybe(random, derValue(5)))
  const mask = seq(derOid('1.2.840.113549.1.1.8'), digestOf(usuallySize()))
  const fields = [digestOf(size), mask, integer(usuallySize()), ...maybe(random, integer(random.between(1, 2)), 0.2)]
  const identifier = seq(derOid('1.2.840.113549.1.1.10'), seq(...fields.map((value, i) => derExplicit(i, value))))
  return { identifier, digest: `sha${8 * size}`, saltLength: usuallySize() }
}

function nameConstraints(random: Random, form: NameForm): Uint8Array {
  const subtree = (): Uint8Array => seq(constraint(random, mostly(random, form)), ...maybe(random, integer(1, 0x80), 0.05))
  const lists = random.pick([[0xa0], [0xa0], [0xa1], [0xa1], [0xa0, 0xa1]])
  return seq(...lists.map((tag) => derValue(tag, ...several(random, random.chance(0.1) ? 0 : 1, 2, subtree))))
}

const traits = {
  key: field('key', (random) => keyOf(random.pick(random.chance(0.6) ? ['p256', 'rsa'] : keyKinds))),
  algorithm: field('algorithm', algorithm),
  // A certificate contains the algorithm identifier twice. Damaging the draft changes both copies, while mutating the DER changes only one.
  damagedAlgorithm: field('algorithm', (random, draft) => {
    const intact = algorithm(random, draft)
    return { ...intact, identifier: mutateStructure(intact.identifier, random) }
  }),
  version: field('version', (random) => random.pick([1, 1, 1, 2, 2, 0, 4])),
  serial: field('serial', (random) => random.pick([0, 2, 127, -1])),
  subject: field('subject', distinguishedName),
  selfIssued: field('subject', (_, draft) => (draft.issuer ?? draft).subject),
  validity: field('validity', (random, { validity }) => validity.with(random.below(2), time(random))),
  uniqueIds: field('uniqueIds', (random) => several(random, 1, 2, () => integer(0, random.pick([0x81, 0x82])))),
  noExtensions: field('extensions', () => ({})),
  basicConstraints: extension('basicConstraints', (random) =>
    seq(...maybe(random, derBoolean(random.chance(0.9)), 0.9), ...maybe(random, limit(random), 0.8)),
  ),
  keyUsage: extension('keyUsage', (random) =>
    derBits(Uint8Array.from(random.pick([[], [0], [4], [0x86], [0x80], [2], [0, 0x80], [0, 0x40]]))),
  ),
  extendedKeyUsage: extension('extendedKeyUsage', (random) => seq(...several(random, 0, 3, () => derOid(random.pick(usageIds))))),
  names: extension('names', (random, form) => seq(...several(random, 1, 2, () => alternativeName(random, mostly(random, form))))),
  nameConstraints: extension('nameConstraints', nameConstraints),
  policies: extension('policies', (random) => {
    const ids = new Set(several(random, 1, 2, () => random.pick([...policyIds, '2.5.29.32.0', '2.5.29.32.0'])))
    return seq(...[...ids].map((id) => seq(derOid(id))))
  }),
  policyMappings: extension('policyMappings', (random) =>
    seq(...several(random, 1, 2, () => seq(derOid(random.pick(policyIds)), derOid(random.pick(policyIds))))),
  ),
  policyConstraints: extension('policyConstraints', (random) =>
    seq(...maybe(random, limit(random, 0x80), 0.8), ...maybe(random, limit(random, 0x81))),
  ),
  inhibitAnyPolicy: extension('inhibitAnyPolicy', (random) => limit(random)),
  subjectKeyId: extension('subjectKeyId', (random) => derOctets(Uint8Array.of(random.below(2)))),
  authorityKeyId: extension('authorityKeyId', (random) => seq(integer(random.below(2), 0x80))),
  distributionPoints: extension('distributionPoints', () => seq(seq(derExplicit(0, derValue(0xa0, location, location))))),
  authorityAccess: extension('authorityAccess', () => seq(seq(derOid('1.3.6.1.5.5.7.48.1'), location))),
  issuerNames: extension('issuerNames', () => seq(location)),
  unknown: extension('unknown', () => seq()),
} satisfies Record<string, Trait>

/** The probability with which applyTraits() applies each trait. A trait that is not listed is never applied. */
export type Mix = Partial<Record<keyof typeof traits, number>>

export const everyTrait = (probability: number): Mix => Object.fromEntries(Object.keys(traits).map((name) => [name, probability]))

export function applyTraits(draft: Draft, mix: Mix, random: Random, form: NameForm): void {
  for (const [name, probability] of Object.entries(mix)) if (random.chance(probability)) traits[name](draft, random, form)
}
