/** Reads an apiserver.config.k8s.io/v1 AdmissionConfiguration, for PodSecurity and the webhook and policy plugins. */

import { besideFile, isAbsolutePath } from '../../base/host-paths.js'
import { anything, convert, list, object, type Schema, string, unsetBy } from '../../base/schema.js'
import { type ManifestDirectory, type ManifestPlugin, manifestPlugins } from '../../kubernetes/api/meta/admission-manifests.js'
import { type PodSecurityConfiguration, policyOfLabels } from '../../kubernetes/api/pod-security/policy.js'
import type { ApiServerSettings } from '../../kubernetes/apiserver/protocol.js'
import { fileError, indexOfDuplicate, nullable, parseValue, readConfiguration, readDocument } from '../../kubernetes/flags/document.js'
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

/** Gives the plugin's staticManifestsDir, or '' if it has none. */
const manifestsSchema = (plugin: ManifestPlugin): Schema<string> =>
  convert(
    object({ apiVersion: anything, kind: anything, staticManifestsDir: nullable(string), kubeConfigFile: nullable(string) }),
    ({ apiVersion, kind, staticManifestsDir = '', kubeConfigFile }, fail) => {
      const { configuration } = manifestPlugins[plugin]
      if (kind !== configuration || !header.apiVersions.includes(String(apiVersion)))
        fail(`it must be a ${configuration} of ${header.apiVersions[0]}`)
      if (kubeConfigFile) fail('Troupe does not send credentials to admission webhooks', 'kubeConfigFile')
      if (staticManifestsDir && !isAbsolutePath(staticManifestsDir)) fail('it must be an absolute path', 'staticManifestsDir')
      return staticManifestsDir
    },
  )

const loadsManifests = (name: unknown): name is ManifestPlugin => typeof name === 'string' && Object.hasOwn(manifestPlugins, name)

/** `readFile` reads the files that the configuration refers to. Throws 'FileUnusable'. */
export function readAdmissionConfiguration(
  file: string,
  text: string,
  readFile: (path: string) => string,
): Pick<ApiServerSettings, 'podSecurity' | 'admissionManifests'> {
  const { plugins = [] } = readConfiguration(file, text, header, schema)
  const repeated = indexOfDuplicate(plugins.map(({ name }) => name))
  let podSecurity: PodSecurityConfiguration | undefined
  const admissionManifests: ManifestDirectory[] = []
  for (const [i, { name, path, configuration }] of plugins.entries()) {
    const read = <T>(fields: Schema<T>): T => {
      if (!path) return parseValue(file, fields, configuration, 'plugins', i, 'configuration')
      const other = besideFile(file, path)
      return parseValue(other, fields, readDocument(other, readFile(other)))
    }
    if (i === repeated) throw fileError(file, `${name} is listed twice`, 'plugins', i, 'name')
    if (name === 'PodSecurity') podSecurity = read(podSecuritySchema)
    else if (loadsManifests(name)) {
      const directory = read(manifestsSchema(name))
      if (directory) admissionManifests.push({ plugin: name, directory })
    } else {
      const reason = [...pluginsHere, ...optInPlugins].includes(String(name)) ? 'is not configurable in Troupe' : 'is not supported'
      throw fileError(file, `${JSON.stringify(name)} ${reason}`, 'plugins', i, 'name')
    }
  }
  return { ...(podSecurity ? { podSecurity } : {}), ...(admissionManifests.length > 0 ? { admissionManifests } : {}) }
}
