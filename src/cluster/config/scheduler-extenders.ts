/** Validates `extenders` and loads their TLS files. The result has the shape of ExtenderConfig in src/kubernetes/scheduler/extenders/extender.ts. */
import { convert, list, type Schema, string, trueOrFalse } from '../../base/schema.js'
import { base64, type Fields, type ReadFile } from '../../kubernetes/flags/document.js'
import { between, checkedStruct, duration, requiresName, uniqueList } from './scheduler-fields.js'

const tlsConfig = checkedStruct(
  {
    insecure: trueOrFalse,
    serverName: string,
    caFile: string,
    certFile: string,
    keyFile: string,
    caData: base64,
    certData: base64,
    keyData: base64,
  },
  (tls) => {
    if (tls.insecure && (tls.caFile || tls.caData)) return 'insecure cannot be combined with a CA'
    return !(tls.certFile || tls.certData) !== !(tls.keyFile || tls.keyData) && 'a client certificate and its key must be set together'
  },
)

const extender = checkedStruct(
  {
    urlPrefix: string,
    filterVerb: string,
    prioritizeVerb: string,
    preemptVerb: string,
    bindVerb: string,
    weight: between(0),
    enableHTTPS: trueOrFalse,
    tlsConfig,
    httpTimeout: duration(0),
    nodeCacheCapable: trueOrFalse,
    ignorable: trueOrFalse,
    managedResources: uniqueList(checkedStruct({ name: string, ignoredByScheduler: trueOrFalse }, requiresName), ({ name }) => name),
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

export const extendersSchema = (read: ReadFile | undefined): Schema<Extenders> =>
  convert(list(extender), (extenders, fail) => {
    if (extenders.filter(({ bindVerb }) => bindVerb).length > 1) fail('only one extender can have a bindVerb')
    const readFile = read ?? (() => fail('cannot read TLS files'))
    const configs = extenders.map(({ enableHTTPS, tlsConfig: given = {}, ...config }, i) => {
      const tls: Record<string, unknown> = given.serverName ? { serverName: given.serverName } : {}
      for (const part of ['ca', 'cert', 'key'] as const) {
        const file = given[`${part}File`]
        const pem = given[`${part}Data`] || (file && readFile(`extenders[${i}].tlsConfig.${part}File`, file))
        if (pem)
          tls[part === 'cert' ? 'certificate' : part] = pem.includes('-----BEGIN ')
            ? pem
            : fail(`the ${part} is not in PEM format`, i, 'tlsConfig')
      }
      // As upstream, enableHTTPS without a CA turns verification off.
      return { ...config, tls: { ...tls, insecure: Boolean(given.insecure || (enableHTTPS && !tls.ca)) } }
    })
    const managed = extenders.flatMap(({ managedResources = [] }) => managedResources)
    return { configs, ignoredResources: managed.flatMap(({ name = '', ignoredByScheduler }) => (ignoredByScheduler ? [name] : [])) }
  })
