/** Reads an apiserver.config.k8s.io/v1 AdmissionConfiguration. PodSecurity is the only plugin in Troupe that takes a configuration. */
import { type PodSecurityConfiguration, policyOfLabels } from '../../api/pod-security/policy.js'
import { besideFile } from '../../base/host-paths.js'
import { anything, convert, list, object, type Schema, string, unsetBy } from '../../base/schema.js'
import { fileError, nullable, parseValue, readConfiguration, readDocument } from '../../flags/document.js'
import { optInPlugins, pluginsHere } from './admission-plugins.js'

const header = { apiVersions: ['apiserver.config.k8s.io/v1'], kind: 'AdmissionConfiguration' }
const schema = object({ plugins: list(object({ name: anything, path: unsetBy([null, false, 0], string), configuration: anything })) })

const podSecurityVersions = ['v1', 'v1beta1', 'v1alpha1'].map((version) => `pod-security.admission.config.k8s.io/${version}`)
const labelNames = ['enforce', 'audit', 'warn', 'enforce-version', 'audit-version', 'warn-version']

const podSecuritySchema: Schema<PodSecurityConfiguration> = convert(
  object({
    apiVersion: anything,
    kind: anything,
    defaults: nullable(object(Object.fromEntries(labelNames.map((name) => [name, string])))),
    exemptions: nullable(object({ usernames: list(string), runtimeClasses: list(string), namespaces: list(string) })),
  }),
  ({ apiVersion, kind, defaults, exemptions }, fail) => {
    if (kind !== 'PodSecurityConfiguration' || !podSecurityVersions.includes(String(apiVersion)))
      fail(`it must be a PodSecurityConfiguration of ${podSecurityVersions[0]}`)
    // The defaults have the names and meanings of a namespace's labels.
    const levels = Object.entries({ enforce: 'privileged', audit: 'privileged', warn: 'privileged', ...defaults })
    const { policy, errors } = policyOfLabels(
      Object.fromEntries(levels.map(([name, value]) => [`pod-security.kubernetes.io/${name}`, value])),
    )
    if (errors[0]) fail(errors[0].detail, 'defaults')
    return { defaults: policy, exemptions: { usernames: [], runtimeClasses: [], namespaces: [], ...exemptions } }
  },
)

/** `readFile` reads the files that the configuration refers to. Throws 'FileUnusable'. */
export function readAdmissionConfiguration(
  file: string,
  text: string,
  readFile: (path: string) => string,
): { readonly podSecurity?: PodSecurityConfiguration } {
  const { plugins = [] } = readConfiguration(file, text, header, schema)
  for (const [i, { name }] of plugins.entries()) {
    const reason = [...pluginsHere, ...optInPlugins].includes(String(name)) ? 'is not configurable in Troupe' : 'is not supported'
    if (name !== 'PodSecurity') throw fileError(file, `${JSON.stringify(name)} ${reason}`, 'plugins', i, 'name')
    if (i > 0) throw fileError(file, 'PodSecurity is listed twice', 'plugins', i, 'name')
  }
  if (!plugins[0]) return {}
  const { path, configuration } = plugins[0]
  if (!path) return { podSecurity: parseValue(file, podSecuritySchema, configuration, 'plugins', 0, 'configuration') }
  const other = besideFile(file, path)
  return { podSecurity: parseValue(other, podSecuritySchema, readDocument(other, readFile(other))) }
}
