/** Reads an apiserver.config.k8s.io/v1 AdmissionConfiguration: what plugins are told. Of those that are here PodSecurity alone can be told anything. */
import { type Mode, type PodSecurityConfiguration, policyOfLabels } from '../../api/pod-security/policy.js'
import { pluginsHere } from './admission-plugins.js'
import { asFields, asList, asText, asTexts, Place, readDocument } from './document.js'

const modes: readonly Mode[] = ['enforce', 'audit', 'warn']
const podSecurityVersions = ['v1', 'v1beta1', 'v1alpha1'].map((version) => `pod-security.admission.config.k8s.io/${version}`)

/** `readFile` gets the files that it names. Throws code 'FileUnusable'. */
export function readAdmissionConfiguration(
  file: string,
  text: string,
  readFile: (path: string) => string,
): { readonly podSecurity?: PodSecurityConfiguration } {
  const fields = readDocument(file, text, { apiVersions: ['apiserver.config.k8s.io/v1'], kind: 'AdmissionConfiguration' })
  const place = new Place(file)
  asFields(fields, place, ['apiVersion', 'kind', 'plugins'])
  let podSecurity: PodSecurityConfiguration | undefined
  for (const [i, plugin] of asList(fields.plugins, place.field('plugins')).entries()) {
    const at = place.field('plugins').item(i)
    const { name, path, configuration } = asFields(plugin, at, ['name', 'path', 'configuration'])
    if (name !== 'PodSecurity')
      at.field('name').fail(
        `${JSON.stringify(name)} ${pluginsHere.includes(String(name)) ? 'is not configurable in Troupe' : 'is not supported'}`,
      )
    if (podSecurity) at.field('name').fail('PodSecurity is listed twice')
    if (path) {
      const other = beside(file, asText(path, at.field('path')))
      podSecurity = readPodSecurity(readDocument(other, readFile(other)), new Place(other))
    } else podSecurity = readPodSecurity(configuration, at.field('configuration'))
  }
  return podSecurity ? { podSecurity } : {}
}

const beside = (file: string, path: string): string => (path.startsWith('/') ? path : file.replace(/[^/]*$/, path))

function readPodSecurity(value: unknown, place: Place): PodSecurityConfiguration {
  const { apiVersion, kind, defaults, exemptions } = asFields(value, place, ['apiVersion', 'kind', 'defaults', 'exemptions'])
  if (kind !== 'PodSecurityConfiguration' || !podSecurityVersions.includes(String(apiVersion)))
    place.fail(`it must be a PodSecurityConfiguration of ${podSecurityVersions[0]}`)
  const asked = asFields(defaults ?? {}, place.field('defaults'), [...modes, ...modes.map((mode) => `${mode}-version`)])
  // The same words as on a namespace, with the same meaning.
  const said = { enforce: 'privileged', audit: 'privileged', warn: 'privileged', ...asked }
  const labels = Object.entries(said).map(([name, one]) => [
    `pod-security.kubernetes.io/${name}`,
    asText(one, place.field('defaults').field(name)),
  ])
  const { policy, errors } = policyOfLabels(Object.fromEntries(labels))
  if (errors[0]) place.field('defaults').fail(errors[0].detail)
  const exempt = asFields(exemptions ?? {}, place.field('exemptions'), ['usernames', 'runtimeClasses', 'namespaces'])
  const names = (of: string): readonly string[] => asTexts(exempt[of], place.field('exemptions').field(of))
  return {
    defaults: policy,
    exemptions: { usernames: names('usernames'), runtimeClasses: names('runtimeClasses'), namespaces: names('namespaces') },
  }
}
