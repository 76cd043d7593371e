/** Reads an apiserver.config.k8s.io/v1 EncryptionConfiguration, as strictly as upstream's validation. */
import type { EncryptionKey, EncryptionProvider, EncryptionSettings, ResourceEncryption } from '../../apiserver/encryption/protocol.js'
import { asFields, asList, asText, asTexts, Place, readDocument } from './document.js'

const providerNames = ['aesgcm', 'aescbc', 'secretbox', 'identity', 'kms']
const keyBytes = { aesgcm: [16, 24, 32], aescbc: [16, 24, 32], secretbox: [32] } as const

/** Throws code 'FileUnusable'. */
export function readEncryptionConfiguration(file: string, text: string): EncryptionSettings {
  const fields = readDocument(file, text, {
    apiVersions: ['apiserver.config.k8s.io/v1', 'apiserver.config.k8s.io/v1beta1'],
    kind: 'EncryptionConfiguration',
  })
  const place = new Place(file)
  asFields(fields, place, ['apiVersion', 'kind', 'resources'])
  const resources = asList(fields.resources, place.field('resources')).map((one, i) => readResource(one, place.field('resources').item(i)))
  if (resources.length === 0) place.field('resources').fail('no resources are configured')
  return { resources }
}

function readResource(value: unknown, place: Place): ResourceEncryption {
  const fields = asFields(value, place, ['resources', 'providers'])
  const resources = asTexts(fields.resources, place.field('resources'))
  if (resources.length === 0) place.field('resources').fail('it names no resources')
  for (const [i, resource] of resources.entries()) checkResource(resource, resources, place.field('resources').item(i))
  const providers = asList(fields.providers, place.field('providers')).map((one, i) => readProvider(one, place.field('providers').item(i)))
  if (providers.length === 0) place.field('providers').fail('it has no providers')
  return { resources, providers }
}

function checkResource(resource: string, all: readonly string[], place: Place): void {
  if (resource === '' || resource !== resource.toLowerCase() || resource.includes('/'))
    place.fail(`"${resource}" must be a resource in lower case, such as secrets, deployments.apps, *.apps or *.*`)
  if (resource === '*') place.fail("use '*.' for the core group or '*.*' for everything")
  if (resource === '*.*' && all.length > 1) place.fail("using '*.*' together with other resources overlaps")
  if (resource === 'events' || resource === 'events.events.k8s.io') return
  if (resource.endsWith('.') && resource !== '*.') place.fail(`"${resource}" names no group`)
}

function readProvider(value: unknown, place: Place): EncryptionProvider {
  const fields = asFields(value, place, providerNames)
  const [name, ...more] = Object.keys(fields)
  if (name === undefined || more.length > 0) place.fail(`it must have exactly one of ${providerNames.join(', ')}`)
  if (name === 'kms') place.field('kms').fail('KMS providers are not supported: use aesgcm, aescbc, secretbox or identity')
  if (name === 'identity') {
    asFields(fields.identity, place.field('identity'), [])
    return { type: 'identity' }
  }
  const type = name as keyof typeof keyBytes
  const keys = asList(asFields(fields[type], place.field(type), ['keys']).keys, place.field(type).field('keys'))
  const at = place.field(type).field('keys')
  if (keys.length === 0) at.fail('it has no keys')
  const read = keys.map((key, i) => readKey(key, keyBytes[type], at.item(i)))
  const twice = read.findIndex(({ name: one }, i) => read.findIndex((other) => other.name === one) !== i)
  if (twice >= 0) at.item(twice).field('name').fail(`"${read[twice]?.name}" is used twice`)
  return { type, keys: read }
}

function readKey(value: unknown, lengths: readonly number[], place: Place): EncryptionKey {
  const fields = asFields(value, place, ['name', 'secret'])
  const name = asText(fields.name, place.field('name'))
  if (name === '' || name.includes(':')) place.field('name').fail(`"${name}" must not be empty nor have a colon in it`)
  const text = asText(fields.secret, place.field('secret'))
  const secret = decodeBase64(text)
  if (!secret) return place.field('secret').fail('it must be base64')
  if (!lengths.includes(secret.length))
    place.field('secret').fail(`it has ${secret.length} bytes, it must have ${lengths.join(', ').replace(/, (\d+)$/, ' or $1')}`)
  return { name, secret }
}

function decodeBase64(text: string): Uint8Array | undefined {
  if (text === '' || !/^[A-Za-z0-9+/]*={0,2}$/.test(text) || text.length % 4 !== 0) return undefined
  return Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0))
}
