/** Selects registry credentials from Docker configuration files, by the matching rules of the kubelet's keyring. */
import { textOfBase64 } from '../../base/bytes.js'
import { asObject, asString, type JsonObject, parseJson } from './json.js'
import { canonicalRegistry, parseReference } from './reference.js'
import type { RegistryCredential } from './types.js'

/**
 * The credentials that apply to an image, most specific first. Each config is the text of a `.dockerconfigjson` or `.dockercfg`.
 * An invalid image name matches nothing; the pull reports it.
 */
export function credentialsFor(image: string, dockerConfigs: readonly string[]): RegistryCredential[] {
  try {
    const { registry, repository } = parseReference(image)
    return matchCredentials(registry, repository, dockerConfigs)
  } catch {
    return []
  }
}

export function matchCredentials(registry: string, repository: string, dockerConfigs: readonly string[]): RegistryCredential[] {
  return dockerConfigs
    .map((text) => asObject(parseJson(text)))
    .flatMap((config) => Object.entries(asObject(config['auths'] ?? config)))
    .map(([key, entry]) => ({ ...scopeOf(key), entry }))
    .filter(({ host, path }) => hostMatches(host, registry) && repository.startsWith(path))
    .sort((a, b) => Number(a.host.includes('*')) - Number(b.host.includes('*')) || b.path.length - a.path.length)
    .flatMap(({ entry }) => credentialOf(asObject(entry)))
}

/** A key may be a URL; a leading /v1/ or /v2/ is the API's prefix and no repository. */
export function scopeOf(key: string): { host: string; path: string } {
  const [host = '', ...path] = key.replace(/^https?:\/\//, '').split('/')
  return { host: canonicalRegistry(host), path: path.join('/').replace(/^v[12](?:\/|$)/, '') }
}

/** `*` matches within one label of the host name, and never a port. */
function hostMatches(pattern: string, host: string): boolean {
  const globs = pattern.split(/(?=[.:])/)
  const labels = host.split(/(?=[.:])/)
  return globs.length === labels.length && globs.every((glob, i) => labelMatches(glob, labels[i] ?? ''))
}

function labelMatches(glob: string, label: string): boolean {
  const [prefix = '', ...parts] = glob.split('*')
  const suffix = parts.pop()
  if (suffix === undefined || glob.startsWith(':')) return glob === label
  let position = prefix.length
  for (const part of parts) {
    const found = label.indexOf(part, position)
    if (found < 0) return false
    position = found + part.length
  }
  return label.startsWith(prefix) && label.slice(position).endsWith(suffix)
}

function credentialOf(entry: JsonObject): RegistryCredential[] {
  const [username, ...password] = decodeAuth(asString(entry['auth'])).split(':')
  const fields = Object.entries({
    username: username || asString(entry['username']),
    password: password.join(':') || asString(entry['password']),
    identityToken: asString(entry['identitytoken']),
    registryToken: asString(entry['registrytoken']),
  }).filter(([, value]) => value !== '')
  return fields.length === 0 ? [] : [Object.fromEntries(fields)]
}

function decodeAuth(base64: string): string {
  try {
    return textOfBase64(base64)
  } catch {
    return ''
  }
}
