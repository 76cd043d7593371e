/** Builds the objects of an Argo CD Application, as its repo server does. */
import { basename, join, relative, resolve, sep } from 'node:path'
import picomatch from 'picomatch'
import { getOwn } from '../../../../base/records.js'
import { readText } from '../../../../cluster/threads/handle/drivers/manifests.js'
import { toYaml } from '../../../../kubernetes/api/codec/yaml-text.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { readOutput } from '../../helm/drivers/templates.js'
import type { PolicyOf } from '../../input/sync-policy.js'
import { annotationList, valueAt } from '../../objects.js'
import type { Manifest } from '../../types.js'
import { cannotFollow, type Fields, fieldsAt, listAt, textAt, textsAt } from '../fields.js'
import { type Chart, type Content, type Follower, folderIn } from './application.js'
import { chartIn, remoteChart } from './charts.js'
import { withOverrides } from './flux-kustomization.js'
import { kustomizationOf, kustomize } from './kustomize.js'
import { Repository } from './repository.js'
import { digestOf } from './workspace.js'

/** One of an Application's sources, with its folder unless it is a chart of a Helm repository. */
interface Source {
  readonly application: KubeObject
  readonly fields: Fields
  readonly namespace: string
  readonly local?: { readonly repository: Repository; readonly folder: string }
}

export const sourcesOf = (application: KubeObject): Fields[] =>
  (listAt(application, 'spec', 'sources').length > 0
    ? listAt(application, 'spec', 'sources')
    : [valueAt(application, 'spec', 'source')]
  ).map((one) => fieldsAt(one))

const repositoryOf = (source: Fields, path: string, follower: Follower): Promise<Repository> =>
  follower.repositoryAt(textAt(source, 'repoURL'), textAt(source, 'targetRevision'), path)

/** Throws 'InvalidManifest' or 'FileUnusable'. */
export async function followApplication(application: KubeObject, follower: Follower): Promise<Content> {
  const namespace = textAt(application, 'spec', 'destination', 'namespace') ?? 'default'
  const manifests: Manifest[] = []
  const charts: Chart[] = []
  for (const fields of sourcesOf(application)) {
    if (fields['plugin']) throw cannotFollow('it needs a plugin of Argo CD, and a check runs none')
    const path = textAt(fields, 'path')
    if (textAt(fields, 'chart') || textAt(fields, 'repoURL')?.startsWith('oci://')) {
      const chart = await chartOf({ application, fields, namespace }, follower)
      // A chart whose values name a repository may declare further Applications, so it is rendered now.
      if (chart.namesRepository) manifests.push(...(await rendered(chart, follower)))
      else charts.push(chart)
    } else if (path !== undefined) {
      const repository = await repositoryOf(fields, path, follower)
      const local = { repository, folder: folderIn(repository, path, follower) }
      manifests.push(...(await objectsOf({ application, fields, namespace, local }, follower)))
    } else if (!fields['ref']) throw cannotFollow('its source has neither a path nor a chart')
  }
  const prunes = valueAt(application, 'spec', 'syncPolicy', 'automated', 'prune') === true
  const options = textsAt(application, 'spec', 'syncPolicy', 'syncOptions')
  const policyOf: PolicyOf = (object) => ({
    isKept: annotationList(object, 'argocd.argoproj.io/sync-options').includes('prune=false'),
    isRecreated: options.includes('Force=true') && options.includes('Replace=true'),
  })
  const createsNamespace = options.includes('CreateNamespace=true')
  return { manifests, charts, namespace, prunes, isSynced: true, policyOf, settings: options, createsNamespace }
}

async function objectsOf(source: Required<Source>, follower: Follower): Promise<Manifest[]> {
  const { fields, local } = source
  const { repository, folder } = local
  const isExplicit = ['helm', 'kustomize', 'directory'].some((type) => fields[type])
  if (fields['helm'] || (!isExplicit && repository.hasFile(join(folder, 'Chart.yaml'))))
    return rendered(await chartOf(source, follower), follower)
  if (!fields['kustomize'] && (isExplicit || !kustomizationOf(repository, folder))) return filesOf(source)
  const edit = (written: Fields | undefined): Fields => {
    if (!written) throw cannotFollow(`"${repository.nameOf(folder)}" has no kustomization.yaml`)
    return withKustomizeOptions(written, fieldsAt(fields, 'kustomize'))
  }
  return kustomize({ ...local, edit, assumed: follower.application.assumed }, follower.tools)
}

function withKustomizeOptions(written: Fields, options: Fields): Fields {
  const images = textsAt(options, 'images').map((text) => {
    const [, name, newName, newTag, digest] = /^(?:([^=]+)=)?(.+?)(?::([^:/@]+))?(?:@(.+))?$/.exec(text) ?? []
    return { name: name ?? newName, ...(name && { newName }), ...(newTag && { newTag }), ...(digest && { digest }) }
  })
  const replicas = listAt(options, 'replicas').map((one) => ({ name: textAt(one, 'name'), count: Number(valueAt(one, 'count')) }))
  const result = withOverrides(written, { ...options, images, replicas })
  if (options['commonAnnotations'])
    result['commonAnnotations'] = { ...fieldsAt(written, 'commonAnnotations'), ...fieldsAt(options, 'commonAnnotations') }
  const scope = { includeSelectors: !options['labelWithoutSelector'], includeTemplates: options['labelIncludeTemplates'] === true }
  if (options['commonLabels']) result['labels'] = [...listAt(written, 'labels'), { pairs: options['commonLabels'], ...scope }]
  return result
}

async function filesOf({ fields, local: { repository, folder } }: Required<Source>): Promise<Manifest[]> {
  const options = fieldsAt(fields, 'directory')
  const matches = (field: string, path: string): boolean | undefined => {
    const pattern = textAt(options, field)
    // In these patterns, * also matches a slash.
    return pattern === undefined
      ? undefined
      : picomatch.isMatch(relative(folder, path).replaceAll(sep, '/'), pattern, { bash: true, dot: true })
  }
  const manifests: Manifest[] = []
  for (const { path, isFolder } of repository.walk(folder, () => options['recurse'] === true)) {
    if (isFolder || !/\.(ya?ml|json|jsonnet)$/.test(path) || matches('include', path) === false || matches('exclude', path)) continue
    if (path.endsWith('.jsonnet')) throw cannotFollow(`"${repository.nameOf(path)}" needs Jsonnet, which a check does not run`)
    const text = repository.readText(path)
    // Argo CD ignores the files that do not resemble a manifest.
    const isManifest = ['apiVersion', 'kind', 'metadata'].every((word) => text.includes(word))
    if (isManifest && !text.includes('+argocd:skip-file-rendering'))
      manifests.push(...(await readText(text, path, { isSaved: true, origin: `"${repository.nameOf(path)}"` })))
  }
  return manifests
}

/**
 * Parses Helm's output, and drops each manifest's `helm` mark. The mark excuses removed API versions in charts that were rendered without
 * knowing the cluster's versions, and here Helm knew them.
 */
const read = async (output: string, chart: string): Promise<Manifest[]> =>
  (await readOutput(chart, output)).map(({ helm: _, ...one }) => one)

async function rendered(chart: Chart, { tools }: Follower): Promise<Manifest[]> {
  const release = await chart.release()
  const output = await tools.template(release)
  return tools.workspace.once(['read', release.chart, output], () => read(output, release.chart))
}

async function chartOf(source: Source, follower: Follower): Promise<Chart & { readonly namesRepository: boolean }> {
  const { application, fields, namespace, local } = source
  const { tools } = follower
  const options = fieldsAt(fields, 'helm')
  const url = textAt(fields, 'repoURL') ?? ''
  // Argo CD writes the address of an OCI registry without a scheme.
  const remote = { repository: url.includes('://') ? url : `oci://${url}`, name: textAt(fields, 'chart') }
  const version = textAt(fields, 'targetRevision')?.replace(/^HEAD$/, '*')
  const chart = local ? chartIn(local.repository, local.folder, tools) : remoteChart({ ...remote, version }, tools)
  const files = await Promise.all(textsAt(options, 'valueFiles').map((file) => valueFile(expanded(file, source), source, follower)))
  const inline = options['valuesObject'] ? toYaml(options['valuesObject']) : (textAt(options, 'values') ?? '')
  const parameters = listAt(options, 'parameters')
  const pairs = (isString: boolean): string[] =>
    parameters
      .filter((one) => (valueAt(one, 'forceString') === true) === isString)
      .map((one) => `${textAt(one, 'name')}=${withEscapedCommas(expanded(String(valueAt(one, 'value') ?? ''), source))}`)
  const ofFiles = await Promise.all(
    listAt(options, 'fileParameters').map(async (one) => {
      const text = await valueFile(textAt(one, 'path') ?? '', source, follower)
      return `${textAt(one, 'name')}=${typeof text === 'string' ? text.replace(/[\\,{]/g, '\\$&') : ''}`
    }),
  )
  const name = textAt(options, 'releaseName') ?? application.metadata.name
  const settings = { set: pairs(false), setString: [...pairs(true), ...ofFiles], skipCrds: options['skipCrds'] === true }
  return {
    name: remote.name ?? basename(local?.folder ?? url),
    digest: digestOf([chart.digest, name, namespace, files, inline, settings, options['apiVersions']]),
    namesRepository: [...files, inline].some((text) => typeof text === 'string' && text.includes('repoURL')),
    read,
    async release() {
      const release = tools.release(await chart.load(), name, textAt(options, 'namespace') ?? namespace)
      const copy = new Repository(release.chart)
      const texts = files.map((one) => (typeof one === 'string' ? one : valuesIn(copy, resolve(copy.root, one.inChart), source)))
      const apiVersions = [...(release.apiVersions ?? []), ...textsAt(options, 'apiVersions')]
      return { ...release, ...settings, apiVersions, values: [...texts, inline].map((text) => tools.workspace.writeValues(text)) }
    },
  }
}

/** A value in braces is a list for Helm's --set, and keeps its commas. */
const withEscapedCommas = (value: string): string => (/^\{.*\}$/s.test(value) ? value : value.replace(/(?<!\\),/g, '\\,'))

/** Replaces the variables of Argo CD's build environment that are known without a commit. */
function expanded(text: string, { application, fields, namespace }: Source): string {
  const known = {
    ...{ NAME: application.metadata.name, NAMESPACE: namespace, SOURCE_PATH: textAt(fields, 'path') },
    ...{ SOURCE_REPO_URL: textAt(fields, 'repoURL'), SOURCE_TARGET_REVISION: textAt(fields, 'targetRevision') },
  }
  return text.replace(/\$\{ARGOCD_APP_(\w+)\}|\$ARGOCD_APP_(\w+)/g, (_, a?: string, b?: string) => getOwn(known, a ?? b ?? '') ?? 'unknown')
}

const valuesIn = (repository: Repository, path: string, { fields }: Source): string =>
  valueAt(fields, 'helm', 'ignoreMissingValueFiles') === true && !repository.has(path) ? '' : repository.readText(path)

/** The file's text, or its path if it is part of a chart that has not been downloaded yet. */
async function valueFile(file: string, source: Source, follower: Follower): Promise<string | { readonly inChart: string }> {
  if (/^[\w+-]+:\/\//.test(file)) throw cannotFollow(`its values file ${file} is not in a repository`)
  const [, ref, path = ''] = /^\$([^/]+)\/(.*)$/.exec(file) ?? []
  if (ref !== undefined) {
    const other = sourcesOf(source.application).find((one) => one['ref'] === ref)
    if (!other) throw cannotFollow(`none of its sources has the ref "${ref}", which its values file names`)
    const repository = await repositoryOf(other, path, follower)
    return valuesIn(repository, join(repository.root, path), source)
  }
  if (!source.local) return { inChart: file }
  const { repository, folder } = source.local
  return valuesIn(repository, join(file.startsWith('/') ? repository.root : folder, file), source)
}
