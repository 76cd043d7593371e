/** Finds the fields of a Flux object that its CRD refuses. A repository seldom has those CRDs, so their main rules are here. */
import { getOwn, isRecord } from '../../../base/records.js'
import { formatPath } from '../../../base/schema.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { valueAt } from '../objects.js'
import type { FieldPath } from '../types.js'

/** Each rule applies to the fields whose `Kind.spec.path` it matches. The path has `[]` for an item of a list. */
type Rule = readonly [fields: RegExp, expected: string, accepts: (value: unknown) => boolean]

const isText = (value: unknown): value is string => typeof value === 'string'
const matching = (fields: RegExp, expected: string, pattern: RegExp): Rule => [fields, expected, (one) => isText(one) && pattern.test(one)]
const oneOf = (fields: RegExp, values: string): Rule =>
  matching(fields, `one of ${values}`, new RegExp(`^(${values.replaceAll(', ', '|')})$`))

/** The first rule that matches decides. */
const rules: readonly Rule[] = [
  [/\.(substitute|labels|annotations|matchLabels)\./, 'a string', isText],
  [
    /\.(prune|force|wait|suspend|optional|literal|insecure|enable|exclude|replace|recreate|createNamespace|cleanupOnFail|keepHistory|skipCRDs|preserveValues|persistentClient|passCredentials|recurseSubmodules|remediateLastFailure|install\.serverSideApply|(disable|ignore)[A-Z]\w+)$/,
    'true or false',
    (value) => typeof value === 'boolean',
  ],
  [/\.(retries|maxHistory)$/, 'an integer', Number.isInteger],
  [
    /(\.(patches|images|components|dependsOn|healthChecks|healthCheckExprs|buildMetadata|substituteFrom|valuesFrom|valuesFiles|postRenderers|filters|paths|include|sparseCheckout|matchOIDCIdentity|namespaceSelectors)|(Kustomization\.spec|driftDetection)\.ignore)$/,
    'a list',
    Array.isArray,
  ],
  [
    /(\.(spec|\w+Ref|ref|repository|target|postBuild|substitute|decryption|kubeConfig|\w*[mM]etadata|labels|annotations|matchLabels|install|upgrade|rollback|uninstall|test|remediation|driftDetection|waitStrategy|kustomize|verify|layerSelector|accessFrom|sts|values)|(install|upgrade)\.strategy|HelmRelease\.spec\.chart)$/,
    'an object',
    isRecord,
  ],
  matching(/(Repository|Bucket|chart)\.spec\.timeout$/, 'a duration in ms, s or m', /^(\d+(\.\d+)?(ms|s|m))+$/),
  matching(/\.(interval|retryInterval|timeout)$/, 'a duration, such as 1h30m', /^(\d+(\.\d+)?(ms|s|m|h))+$/),
  matching(/^GitRepository\.spec\.url$/, 'an https://, http:// or ssh:// URL', /^(https?|ssh):\/\//),
  matching(/^HelmRepository\.spec\.url$/, 'an https://, http:// or oci:// URL', /^(https?|oci):\/\//),
  matching(/\.url$/, 'an oci:// URL', /^oci:\/\//),
  oneOf(/\.crds$/, 'Skip, Create, CreateReplace'),
  oneOf(/\.deletionPolicy$/, 'MirrorPrune, Delete, WaitForTermination, Orphan'),
  oneOf(/\.deletionPropagation$/, 'background, foreground, orphan'),
  oneOf(/\.serverSideApply$/, 'enabled, disabled, auto'),
  oneOf(/\.driftDetection\.mode$/, 'enabled, warn, disabled'),
  oneOf(/\.remediation\.strategy$/, 'rollback, uninstall'),
  oneOf(/\.strategy\.name$/, 'RemediateOnFailure, RetryOnFailure'),
  oneOf(/\.waitStrategy\.name$/, 'poller, legacy'),
  oneOf(/\.reconcileStrategy$/, 'ChartVersion, Revision'),
  oneOf(/\.substituteStrategy$/, 'WithVariables, Always'),
  oneOf(/\.postRenderStrategy$/, 'nohooks, combined, separate'),
  oneOf(/\.chartNameChangeStrategy$/, 'InPlaceUpdate, Reinstall'),
  oneOf(/\.buildMetadata\[]$/, 'originAnnotations, transformerAnnotations'),
  oneOf(/\.decryption\.provider$/, 'sops'),
  oneOf(/\.spec\.type$/, 'default, oci'),
  oneOf(/From\[]\.kind$/, 'Secret, ConfigMap'),
  oneOf(/\.chart\.kind$/, 'HelmChart, OCIRepository'),
  oneOf(/\.chartRef\.kind$/, 'OCIRepository, HelmChart, ExternalArtifact'),
  oneOf(/^Kustomization\.spec\.sourceRef\.kind$/, 'OCIRepository, GitRepository, Bucket, ExternalArtifact'),
  oneOf(/\.sourceRef\.kind$/, 'HelmRepository, GitRepository, Bucket'),
  [/(components|valuesFiles|paths|sparseCheckout)\[]$|[^\]]$/, 'a string', isText],
  [/\[]$/, 'an object', isRecord],
]

const requiredFields: readonly (readonly [objects: RegExp, fields: string])[] = [
  [/^Kustomization\.spec$/, 'interval prune sourceRef'],
  [/^GitRepository\.spec$/, 'interval url'],
  [/^HelmChart\.spec$/, 'interval chart sourceRef'],
  [/^HelmRelease\.spec$/, 'interval'],
  [/^Bucket\.spec$/, 'interval bucketName endpoint'],
  [/^HelmRepository\.spec$/, 'url'],
  [/(sourceRef|chartRef|(From|healthChecks)\[])$/, 'kind name'],
  [/(Ref|(dependsOn|images)\[]|\.strategy)$/, 'name'],
  [/patches\[]$/, 'patch'],
  [/decryption$/, 'provider'],
]

/** The version of each group that Flux serves. */
const versions: Readonly<Record<string, string>> = { kustomize: 'v1', source: 'v1', helm: 'v2' }

/** Whether the object has a version that only older releases of Flux serve. */
export function hasOldVersion({ apiVersion }: KubeObject): boolean {
  const [, group = '', version] = /^(\w+)\.toolkit\.fluxcd\.io\/(.*)$/.exec(apiVersion) ?? []
  return version !== getOwn(versions, group)
}

export interface Violation {
  readonly field: FieldPath
  readonly message: string
}

/** The rules are those of the groups `*.toolkit.fluxcd.io`. An object with an unknown field may break one, so report that field first. */
export function violationsOf(object: KubeObject): Violation[] {
  const violation = (field: FieldPath, problem: string): Violation[] => [{ field, message: `${formatPath(field)} ${problem}` }]
  function check(value: unknown, path: string, field: FieldPath): Violation[] {
    const [, expected, accepts] = rules.find(([fields]) => fields.test(path)) as Rule
    if (value === null || value === undefined) return []
    if (!accepts(value))
      return violation(field, `must be ${expected}${typeof value === 'object' ? '' : `, and not ${JSON.stringify(String(value))}`}`)
    if (Array.isArray(value)) return value.flatMap((item, i) => check(item, `${path}[]`, [...field, i]))
    if (!isRecord(value) || path === 'HelmRelease.spec.values') return []
    const required = requiredFields.find(([objects]) => objects.test(path))?.[1].split(' ') ?? []
    return [
      ...required.flatMap((key) => ((value[key] ?? null) === null ? violation([...field, key], 'is required') : [])),
      ...Object.entries(value).flatMap(([key, one]) => check(one, `${path}.${key}`, [...field, key])),
    ]
  }
  if (!object.apiVersion.includes('.toolkit.')) return []
  const hasOneChart = !valueAt(object, 'spec', 'chart') !== !valueAt(object, 'spec', 'chartRef')
  const ofChart = object.kind === 'HelmRelease' && !hasOneChart ? violation(['spec'], 'must have either chart or chartRef') : []
  return [...check(object['spec'] ?? {}, `${object.kind}.spec`, ['spec']), ...ofChart]
}
