/** Validates `extenders` and loads their TLS files. The result has the shape of ExtenderConfig in src/scheduler/extenders/extender.ts. */
import { asBoolean, asText, type Fields, type Place, type ReadFile } from './document.js'
import { duration, integer, list, object, type Reader, requiresName } from './scheduler-fields.js'

const base64: Reader<string> = (value, place) => {
  const text = asText(value, place)
  try {
    return atob(text)
  } catch {
    return place.fail('must be base64')
  }
}

const tlsConfig = object(
  {
    insecure: asBoolean,
    serverName: asText,
    caFile: asText,
    certFile: asText,
    keyFile: asText,
    caData: base64,
    certData: base64,
    keyData: base64,
  },
  (tls) => {
    if (tls.insecure && (tls.caFile || tls.caData)) return 'insecure cannot be combined with a CA'
    return !(tls.certFile || tls.certData) !== !(tls.keyFile || tls.keyData) && 'a client certificate and its key must be set together'
  },
)

const extender = object(
  {
    urlPrefix: asText,
    filterVerb: asText,
    prioritizeVerb: asText,
    preemptVerb: asText,
    bindVerb: asText,
    weight: integer(0),
    enableHTTPS: asBoolean,
    tlsConfig,
    httpTimeout: duration(0),
    nodeCacheCapable: asBoolean,
    ignorable: asBoolean,
    managedResources: list(object({ name: asText, ignoredByScheduler: asBoolean }, requiresName), ({ name }) => name),
  },
  ({ urlPrefix = '', prioritizeVerb, weight, managedResources = [] }) => {
    if (!/^https?:\/\//.test(urlPrefix) || !URL.canParse(urlPrefix)) return 'urlPrefix must be an http or https URL'
    if (prioritizeVerb && !weight) return 'prioritizeVerb requires a positive weight'
    return (
      managedResources.some(({ name }) => !name?.includes('/')) && 'managedResources must be extended resources, such as example.com/gpu'
    )
  },
)

export interface Extenders {
  readonly configs: readonly Fields[]
  /** Resources that NodeResourcesFit must not check. */
  readonly ignoredResources: readonly string[]
}

export function readExtenders(value: unknown, place: Place, read: ReadFile): Extenders {
  const extenders = list(extender)(value, place)
  if (extenders.filter(({ bindVerb }) => bindVerb).length > 1) place.fail('only one extender can have a bindVerb')
  const configs = extenders.map(({ enableHTTPS, tlsConfig: given = {}, ...config }, i) => {
    const tls: Record<string, unknown> = given.serverName ? { servername: given.serverName } : {}
    for (const part of ['ca', 'cert', 'key'] as const) {
      const file = given[`${part}File`]
      const at = place.item(i).field('tlsConfig')
      const pem = given[`${part}Data`] || (file && read(at.field(`${part}File`).path, file))
      if (pem) tls[part] = pem.includes('-----BEGIN ') ? pem : at.fail(`the ${part} is not in PEM format`)
    }
    // As upstream, enableHTTPS without a CA turns verification off.
    return { ...config, tls: { ...tls, rejectUnauthorized: !(given.insecure || (enableHTTPS && !tls.ca)) } }
  })
  const managed = extenders.flatMap(({ managedResources = [] }) => managedResources)
  return { configs, ignoredResources: managed.flatMap(({ name = '', ignoredByScheduler }) => (ignoredByScheduler ? [name] : [])) }
}
