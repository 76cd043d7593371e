/** Finds the chart and the values of a Flux HelmRelease, as helm-controller does. */
import { createHash } from 'node:crypto'
import { join, resolve } from 'node:path'
import { messageOf } from '../../../../base/errors.js'
import { isRecord } from '../../../../base/records.js'
import { parseYamlDocuments } from '../../../../kubernetes/api/codec/yaml.js'
import { toYaml } from '../../../../kubernetes/api/codec/yaml-text.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { annotationList, valueAt } from '../../objects.js'
import type { FieldPath } from '../../types.js'
import { cannotFollow, type Fields, fieldsAt, listAt, SyncFailure, textAt, textsAt } from '../fields.js'
import { mergeValues, type Values } from '../flux-values.js'
import { dataOf, guess } from '../variables.js'
import type { Chart, Content, Follower } from './application.js'
import { type ChartSource, chartIn, remoteChart } from './charts.js'
import { helmOptionsOf, PostRenderer } from './flux-helm.js'
import { referenceOf, requireValid, sourceFolder } from './flux-source.js'
import { Repository } from './repository.js'
import { digestOf } from './workspace.js'

/** Throws 'InvalidManifest'. */
export async function followRelease(object: KubeObject, follower: Follower): Promise<Content> {
  const { tools, application } = follower
  const spec = fieldsAt(requireValid(object, application), 'spec')
  const target = textAt(spec, 'targetNamespace')
  const namespace = target ?? object.metadata.namespace ?? 'default'
  const name = shortened(textAt(spec, 'releaseName') ?? [target ?? [], object.metadata.name].flat().join('-'))
  const { source, chartName, defaults, packagedAs } = await chartOf(object, follower)
  const { tree, ...pairs } = valuesOf(object, follower)
  const settings = { ...pairs, ...helmOptionsOf(spec) }
  const renderer = PostRenderer.of(spec, tools)
  const checksOwners = ['install', 'upgrade'].some((verb) => valueAt(spec, verb, 'disableTakeOwnership'))
  if (renderer && checksOwners) application.unsupported.set('disableTakeOwnership together with post-rendering', object)
  const allButChart = [name, namespace, tree, settings, renderer?.settings]
  const chart: Chart = {
    name: chartName,
    digest: digestOf([source.digest, defaults.digest, allButChart]),
    async release() {
      const folder = await source.load()
      const files = defaults.read(folder)
      const release = tools.release(files.length > 0 ? await source.load(false) : folder, name, namespace)
      return { ...release, ...settings, values: [...files, toYaml(tree)].map((text) => tools.workspace.writeValues(text)) }
    },
    read: renderer && ((output, folder) => renderer.read(output, folder)),
  }
  const keepsOnNewChart = textAt(spec, 'upgrade', 'chartNameChangeStrategy') === 'InPlaceUpdate'
  const storage = textAt(spec, 'storageNamespace') ?? object.metadata.namespace
  return {
    ...{ manifests: [], charts: [chart], namespace, prunes: true },
    createsNamespace: target !== undefined && valueAt(spec, 'install', 'createNamespace') === true,
    policyOf: (one) => ({ isKept: annotationList(one, 'helm.sh/resource-policy').includes('keep'), ...renderer?.policyOf(one) }),
    waitsForClaims: settings.commands?.install.wait === true && settings.commands.upgrade.wait,
    identity: { name, namespace, storage, ...(!keepsOnNewChart && { chart: source.name ?? chartName }) },
    trigger: packagedAs && digestOf([packagedAs, allButChart]),
  }
}

/** Shortens a release name to Helm's limit of 53 characters, as Flux does. */
const shortened = (name: string): string =>
  name.length > 53 ? `${name.slice(0, 40)}-${createHash('sha256').update(name).digest('hex').slice(0, 12)}` : name

interface NamedChart {
  readonly source: ChartSource
  readonly chartName: string
  /** The `valuesFiles`, which replace the chart's own values.yaml. */
  readonly defaults: { readonly digest: unknown; read(chartFolder: string): string[] }
  /** Set if source-controller packages the chart again only when this changes. */
  readonly packagedAs?: string | undefined
}

async function chartOf(release: KubeObject, follower: Follower): Promise<NamedChart> {
  const required = (reference: unknown, referrer: KubeObject): KubeObject => {
    const [kind, namespace, name] = referenceOf(reference, referrer)
    const found = follower.find(kind, namespace, name)
    if (!found) throw cannotFollow(`the repository has no ${kind} ${namespace}/${name}, which is the source of its chart`)
    return requireValid(found, follower.application)
  }
  const isPlainHttp = (source: KubeObject): boolean => valueAt(source, 'spec', 'insecure') === true
  const chartRef = valueAt(release, 'spec', 'chartRef')
  if (!chartRef && !valueAt(release, 'spec', 'chart')) throw cannotFollow('it names no chart')
  const template = fieldsAt(release, 'spec', 'chart')
  const own = template['kind'] === 'OCIRepository' ? { ...release, kind: 'OCIRepository', spec: template['spec'] } : release
  const owner = chartRef && textAt(chartRef, 'kind') !== 'ExternalArtifact' ? required(chartRef, release) : own
  if (owner.kind === 'OCIRepository') {
    const url = textAt(owner, 'spec', 'url') ?? ''
    const digest = textAt(owner, 'spec', 'ref', 'digest')
    const version = digest ? undefined : (textAt(owner, 'spec', 'ref', 'semver') ?? textAt(owner, 'spec', 'ref', 'tag')?.replace('_', '+'))
    const source = remoteChart({ repository: digest ? `${url}@${digest}` : url, version, isPlainHttp: isPlainHttp(owner) }, follower.tools)
    return { source, chartName: url.split('/').at(-1) ?? '', defaults: { digest: [], read: () => [] } }
  }
  const spec = owner === release ? { sourceRef: chartRef, ...fieldsAt(template, 'spec') } : fieldsAt(owner, 'spec')
  const chartName = textAt(spec, 'chart') ?? '.'
  const files = textsAt(spec, 'valuesFiles')
  const textsIn = (repository: Repository): string[] =>
    files
      .map((file) => join(repository.root, file))
      .filter((path) => !valueAt(spec, 'ignoreMissingValuesFiles') || repository.hasFile(path))
      .map((path) => repository.readText(path))
  if (textAt(spec, 'sourceRef', 'kind') === 'HelmRepository') {
    const index = required(spec['sourceRef'], owner)
    const repository = textAt(index, 'spec', 'url') ?? ''
    if (repository.startsWith('oci://') !== (textAt(index, 'spec', 'type') === 'oci'))
      throw new SyncFailure(`the HelmRepository ${index.metadata.name} must have both an oci:// URL and the type oci, or neither`)
    const remote = { repository, name: chartName, version: textAt(spec, 'version') }
    const source = remoteChart({ ...remote, isPlainHttp: isPlainHttp(index) }, follower.tools)
    return { source, chartName, defaults: { digest: files, read: (folder) => textsIn(new Repository(folder)) } }
  }
  const { repository, folder } = await sourceFolder(spec['sourceRef'], owner, chartName, follower, ['spec', 'chart', 'spec', 'chart'])
  const texts = textsIn(repository)
  const source = chartIn(repository, resolve(folder), follower.tools)
  const followsVersion = textAt(spec, 'reconcileStrategy') !== 'Revision' && textAt(spec, 'sourceRef', 'kind') !== 'ExternalArtifact'
  const packagedAs = followsVersion ? digestOf([source.name, source.version, spec]) : undefined
  return { source, chartName, defaults: { digest: texts, read: () => texts }, packagedAs }
}

function valuesOf(release: KubeObject, { find, application }: Follower): Values {
  const sources = listAt(release, 'spec', 'valuesFrom').flatMap((reference, i): Parameters<typeof mergeValues>[0] => {
    const field = ['spec', 'valuesFrom', i]
    const [kind, namespace, name] = referenceOf(reference, release)
    const described = `${kind} ${namespace}/${name}`
    const key = textAt(reference, 'valuesKey') ?? 'values.yaml'
    const path = textAt(reference, 'targetPath')
    const source = find(kind, namespace, name)
    const data = source && dataOf(source)
    if (!data?.has(key) && valueAt(reference, 'optional') === true) return []
    if (data?.size && !data.has(key)) throw new SyncFailure(`${described} lacks the key ${key}, which its valuesFrom names`, { field })
    const text = data?.get(key)
    if (path) return [{ path, text: text ?? guess(path, application.guesses), isLiteral: valueAt(reference, 'literal') === true }]
    if (text === undefined) application.unknownValues.push(described)
    return [{ values: parseValues(text ?? '', described, field) }]
  })
  return mergeValues(sources, fieldsAt(release, 'spec', 'values'))
}

function parseValues(text: string, source: string, field: FieldPath): Fields {
  try {
    const values = parseYamlDocuments(text)[0]?.value ?? {}
    if (!isRecord(values)) throw new Error('they are not a mapping')
    return values
  } catch (error) {
    throw new SyncFailure(`the values in ${source} cannot be read: ${messageOf(error)}`, { field })
  }
}
