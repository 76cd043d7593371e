/** Reads an apiserver.config.k8s.io/v1 EncryptionConfiguration, with the checks of upstream's validation. */

import { bytesOfBase64 } from '../../base/bytes.js'
import { anything, convert, list, object, required, type Schema, string } from '../../base/schema.js'
import type {
  EncryptionKey,
  EncryptionProvider,
  EncryptionSettings,
  ResourceEncryption,
} from '../../kubernetes/apiserver/encryption/protocol.js'
import { indexOfDuplicate, readConfiguration } from '../../kubernetes/flags/document.js'

/** `lengths` are the key sizes, in bytes, that the cipher allows. */
const key = (lengths: readonly number[]): Schema<EncryptionKey> =>
  convert(object({ name: required(string), secret: required(string) }), ({ name, secret: text }, fail) => {
    if (name === '' || name.includes(':')) fail(`"${name}" must not be empty or contain a colon`, 'name')
    const secret = decodeBase64(text) ?? fail('it must be base64', 'secret')
    if (!lengths.includes(secret.length))
      fail(`it has ${secret.length} bytes, it must have ${lengths.join(', ').replace(/, (\d+)$/, ' or $1')}`, 'secret')
    return { name, secret }
  })

function decodeBase64(text: string): Uint8Array | undefined {
  if (text === '' || !/^[A-Za-z0-9+/]*={0,2}$/.test(text) || text.length % 4 !== 0) return undefined
  return bytesOfBase64(text)
}

const cipher = (type: 'aesgcm' | 'aescbc' | 'secretbox', lengths: readonly number[]): Schema<EncryptionProvider> =>
  convert(object({ keys: list(key(lengths)) }), ({ keys = [] }, fail) => {
    if (keys.length === 0) fail('it has no keys', 'keys')
    const duplicate = indexOfDuplicate(keys.map(({ name }) => name))
    if (duplicate >= 0) fail(`"${keys[duplicate]?.name}" is used twice`, 'keys', duplicate, 'name')
    return { type, keys }
  })

const providers: Readonly<Record<string, Schema<EncryptionProvider>>> = {
  aesgcm: cipher('aesgcm', [16, 24, 32]),
  aescbc: cipher('aescbc', [16, 24, 32]),
  secretbox: cipher('secretbox', [32]),
  identity: convert(object({}), () => ({ type: 'identity' })),
  kms: convert(anything, (_, fail) => fail('KMS providers are not supported: use aesgcm, aescbc, secretbox or identity')),
}

const provider = convert(object(providers), (fields, fail) => {
  const [only, ...more] = Object.values(fields)
  return only && more.length === 0 ? only : fail(`it must have exactly one of ${Object.keys(providers).join(', ')}`)
})

const resource = convert(string, (name, fail) => {
  if (name === '' || name !== name.toLowerCase() || name.includes('/'))
    fail(`"${name}" must be a resource in lower case, such as secrets, deployments.apps, *.apps or *.*`)
  if (name === '*') fail("use '*.' for the core group or '*.*' for everything")
  if (name.endsWith('.') && name !== '*.') fail(`"${name}" names no group`)
  return name
})

const resourceEncryption: Schema<ResourceEncryption> = convert(
  object({ resources: list(resource), providers: list(provider) }),
  ({ resources = [], providers = [] }, fail) => {
    if (resources.length === 0) fail('it names no resources', 'resources')
    if (resources.includes('*.*') && resources.length > 1)
      fail("using '*.*' together with other resources overlaps", 'resources', resources.indexOf('*.*'))
    if (providers.length === 0) fail('it has no providers', 'providers')
    return { resources, providers }
  },
)

const schema = convert(object({ resources: list(resourceEncryption) }), ({ resources = [] }, fail) =>
  resources.length > 0 ? { resources } : fail('no resources are configured', 'resources'),
)

const header = { apiVersions: ['apiserver.config.k8s.io/v1', 'apiserver.config.k8s.io/v1beta1'], kind: 'EncryptionConfiguration' }

/** Throws 'FileUnusable'. */
export const readEncryptionConfiguration = (file: string, text: string): EncryptionSettings => readConfiguration(file, text, header, schema)
