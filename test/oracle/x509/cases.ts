/**
 * Generates the cases for the comparison with Go's X.509 code. A family is one generator, such as for name constraints. A case is named
 * `SEED/FAMILY/NUMBER`, and its name seeds all its random choices, so it can be replayed alone.
 */

import { derOctets, nameTags, derSequence as seq } from '../../../src/base/pki/der.js'
import { createRandom, type Random } from '../../../src/base/random.js'
import { authorityOf, type Draft, draftOf, integer, now, signCertificate, signRequest, text } from './drafts.js'
import { keyOf } from './keys.js'
import { type Mutate, mutateBytes, mutateStructure } from './mutations.js'
import { host, type NameForm, nameForms, several } from './names.js'
import { applyTraits, everyTrait, type Mix } from './traits.js'
import type { Input } from './troupe.js'

type Family = (random: Random, form: NameForm) => Input

const inputOf = (sent: Draft[], roots: Draft[]): Input => ({ sent: sent.map(signCertificate), roots: roots.map(signCertificate), now })
const underRoot = ([root, ...others]: Draft[]): Input => inputOf(others.reverse(), [root])

/** A valid chain, from the root to a leaf for the host a.test. */
function validChain(intermediates: number): Draft[] {
  const chain: Draft[] = []
  for (let i = 0; i <= intermediates; i++) chain.push(authorityOf(`ca-${i}`, keyOf('ed25519', i), chain.at(-1)))
  return [...chain, { ...draftOf('leaf', keyOf('ed25519', 9), chain.at(-1)), extensions: { names: seq(text(nameTags.dns, 'a.test')) } }]
}

/**
 * Returns a family of certificate chains. Most are verified as a client's, and some as a server's. A mix has the probability of each trait
 * (an unusual value for one field) in a CA or in the leaf.
 */
function chains(intermediatesMax: number, authorityMix: Mix, leafMix = authorityMix): Family {
  return (random, form) => {
    const chain = validChain(random.between(0, intermediatesMax))
    for (const draft of chain) applyTraits(draft, draft === chain.at(-1) ? leafMix : authorityMix, random, form)
    const isServer = leafMix.names !== 1 && random.chance(0.3)
    return { ...underRoot(chain), host: isServer ? 'a.test' : undefined }
  }
}

/** Mutates the draft's encoding. That mostly happens before signing, so that a certificate that still parses also has a valid signature. */
function damage(draft: Draft, mutate: Mutate, random: Random): void {
  draft[random.chance(0.85) ? 'beforeSigning' : 'afterSigning'] = (der) => mutate(der, random)
}

function mutatedChains(mutate: Mutate): Family {
  return (random, form) => {
    const chain = validChain(random.below(2))
    const target = random.pick(chain)
    applyTraits(target, { ...everyTrait(0.15), key: 0.3, damagedAlgorithm: 0, version: 0.03, serial: 0, validity: 0 }, random, form)
    damage(target, mutate, random)
    return underRoot(chain)
  }
}

const hosts: Family = (random) => {
  const form = random.pick<NameForm>(['dns', 'dns', 'ip'])
  return { ...chains(0, {}, { names: 1 })(random, form), host: host(random, form) || 'a.test' }
}

/** A few CAs that share names and keys, and sign each other at random: cross-signing, loops and impostors. */
const graphs: Family = (random, form) => {
  const entities = several(random, 2, 5, () => authorityOf(`ca-${random.below(3)}`, keyOf('ed25519', random.below(3))))
  const issued = several(random, 2, 9, () => ({ ...random.pick(entities), issuer: random.pick(entities) }))
  const leaf = { ...(random.chance(0.2) ? random.pick(entities) : draftOf('leaf', keyOf('ed25519', 9))), issuer: random.pick(entities) }
  const mix: Mix = { basicConstraints: 0.15, extendedKeyUsage: 0.15, keyUsage: 0.1, names: 0.1, nameConstraints: 0.03, validity: 0.03 }
  for (const draft of [leaf, ...issued]) applyTraits(draft, mix, random, form)
  return inputOf(
    [leaf, ...issued],
    several(random, 1, 2, () => random.pick([...entities, ...issued, leaf])),
  )
}

/**
 * About 100 certificates have the issuer's name, so the order of the path search decides whether it finds the real issuer within its limit.
 */
const crowds: Family = (random) => {
  const [root, middle, leaf] = validChain(1)
  const keyId = () => (random.chance(0.3) ? {} : { subjectKeyId: derOctets(Uint8Array.of(random.below(2))) })
  Object.assign(middle.extensions, keyId())
  leaf.extensions.authorityKeyId = seq(integer(0, 0x80))
  const namesake = { ...middle, extensions: keyId() }
  const serials = random.pick([50, 127, 127])
  const namesakes = Array.from({ length: random.between(97, 100) }, (_, i) => ({ ...namesake, serial: i % serials }))
  return inputOf([leaf, ...namesakes, middle], [root])
}

const requests: Family = (random, form) => {
  const draft = draftOf('requester', keyOf('ed25519'))
  applyTraits(draft, { key: 0.4, algorithm: 0.3, subject: 0.5, names: 0.6, keyUsage: 0.2, unknown: 0.2 }, random, form)
  if (random.chance(0.6)) damage(draft, random.pick([mutateStructure, mutateStructure, mutateBytes]), random)
  return { sent: [], roots: [], request: signRequest(draft), now }
}

const families: Readonly<Record<string, Family>> = {
  structure: mutatedChains(mutateStructure),
  bytes: mutatedChains(mutateBytes),
  subjects: chains(0, { subject: 0.2 }, { subject: 1 }),
  validity: chains(1, { validity: 0.4 }),
  algorithms: chains(1, { key: 0.7, algorithm: 0.5, damagedAlgorithm: 0.1 }),
  usages: chains(3, { basicConstraints: 0.25, keyUsage: 0.2, extendedKeyUsage: 0.25, version: 0.05, selfIssued: 0.1, noExtensions: 0.02 }),
  constraints: chains(1, { nameConstraints: 0.7, names: 0.3, selfIssued: 0.1 }, { names: 1, nameConstraints: 0.05 }),
  policies: chains(4, { policies: 0.93, policyMappings: 0.25, policyConstraints: 0.5, inhibitAnyPolicy: 0.25, selfIssued: 0.2 }),
  mixed: chains(2, everyTrait(0.05)),
  hosts,
  graphs: (random, form) => (random.chance(0.04) ? crowds : graphs)(random, form),
  requests,
}

export const familyNames = Object.keys(families)

/** Returns `count` names for each family. */
export const caseNames = (seed: string, count: number): string[] =>
  familyNames.flatMap((family) => Array.from({ length: count }, (_, i) => `${seed}/${family}/${i}`))

export function familyOf(name: string): string {
  const family = /\/(\w+)\/\d+$/.exec(name)?.[1]
  if (!familyNames.includes(family)) throw new Error(`"${name}" is not SEED/FAMILY/NUMBER with one of ${familyNames.join(', ')}`)
  return family
}

export function caseNamed(name: string): Input {
  const random = createRandom(name)
  return families[familyOf(name)](random, random.pick(nameForms))
}
