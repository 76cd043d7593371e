/** Finds the chart and the values of a Flux HelmRelease, as helm-controller does. */
import { createHash } from 'node:crypto'
import { join, resolve } from 'node:path'
import { toYaml } from '../../../../kubernetes/api/codec/yaml-text.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { readOutput } from '../../helm/drivers/templates.js'
import { annotationList, valueAt } from '../../objects.js'
import type { Manifest } from '../../types.js'
import { cannotFollow, type Fields, fieldsAt, listAt, textAt, textsAt } from '../fields.js'
import { dataOf, guess } from '../variables.js'
import type { Chart, Content, Follower } from './application.js'
import { type ChartSource, chartIn, remoteChart } from './charts.js'
import { withOverrides } from './flux-kustomization.js'
import { referenceOf, sourceFolder } from './flux-source.js'
import { documentsOf, isHookDocument } from './inflate.js'
import { buildCopy } from './kustomize.js'
import { Repository } from './repository.js'
import type { Tools } from './tools.js'
import { digestOf, Staging } from './workspace.js'

/** Throws 'InvalidManifest'. */
export async function followRelease(object: KubeObject, follower: Follower): Promise<Content> {
  const { tools } = follower
  const spec = fieldsAt(object, 'spec')
  const namespace = textAt(spec, 'targetNamespace') ?? object.metadata.namespace ?? 'default'
  const name = shortened(textAt(spec, 'releaseName') ?? [textAt(spec, 'targetNamespace') ?? [], object.metadata.name].flat().join('-'))
  const { source, chartName, defaults } = await chartOf(object, follower)
  const { texts, set } = valuesOf(object, follower)
  const settings = {
    set,
    skipCrds: valueAt(spec, 'install', 'crds') === 'Skip' || valueAt(spec, 'install', 'skipCRDs') === true,
    wait: valueAt(spec, 'install', 'disableWait') !== true,
  }
  const renderers = listAt(spec, 'postRenderers')
  const skipsHooks = valueAt(spec, 'install', 'disableHooks') === true
  const chart: Chart = {
    name: chartName,
    digest: digestOf([source.digest, name, namespace, defaults.digest, texts, settings, renderers, skipsHooks]),
    async release() {
      const folder = await source.load()
      const files = defaults.read(folder)
      const release = tools.release(files.length > 0 ? await source.load(false) : folder, name, namespace)
      return { ...release, ...settings, values: [...files, ...texts].map((text) => tools.workspace.writeValues(text)) }
    },
    read: renderers.length > 0 || skipsHooks ? (output, folder) => postRendered(output, folder, renderers, skipsHooks, tools) : undefined,
  }
  return {
    ...{ manifests: [], charts: [chart], namespace, prunes: true },
    createsNamespace: valueAt(spec, 'install', 'createNamespace') === true,
    policyOf: (one) => ({ isKept: annotationList(one, 'helm.sh/resource-policy').includes('keep') }),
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
}

async function chartOf(release: KubeObject, follower: Follower): Promise<NamedChart> {
  const required = (reference: unknown, referrer: KubeObject): KubeObject => {
    const [kind, namespace, name] = referenceOf(reference, referrer)
    const found = follower.find(kind, namespace, name)
    if (!found) throw cannotFollow(`the repository has no ${kind} ${namespace}/${name}, which is the source of its chart`)
    return found
  }
  const isPlainHttp = (source: KubeObject): boolean => valueAt(source, 'spec', 'insecure') === true
  const chartRef = valueAt(release, 'spec', 'chartRef')
  if (!chartRef && !valueAt(release, 'spec', 'chart')) throw cannotFollow('it names no chart')
  const owner = chartRef && textAt(chartRef, 'kind') !== 'ExternalArtifact' ? required(chartRef, release) : release
  if (owner.kind === 'OCIRepository') {
    const url = textAt(owner, 'spec', 'url') ?? ''
    const digest = textAt(owner, 'spec', 'ref', 'digest')
    const version = digest ? undefined : (textAt(owner, 'spec', 'ref', 'semver') ?? textAt(owner, 'spec', 'ref', 'tag')?.replace('_', '+'))
    const source = remoteChart({ repository: digest ? `${url}@${digest}` : url, version, isPlainHttp: isPlainHttp(owner) }, follower.tools)
    return { source, chartName: url.split('/').at(-1) ?? '', defaults: { digest: [], read: () => [] } }
  }
  const spec = owner === release ? { sourceRef: chartRef, ...fieldsAt(release, 'spec', 'chart', 'spec') } : fieldsAt(owner, 'spec')
  const chartName = textAt(spec, 'chart') ?? '.'
  const files = [...textsAt(spec, 'valuesFiles'), ...[textAt(spec, 'valuesFile') ?? []].flat()]
  const textsIn = (repository: Repository): string[] =>
    files
      .map((file) => join(repository.root, file))
      .filter((path) => !valueAt(spec, 'ignoreMissingValuesFiles') || repository.hasFile(path))
      .map((path) => repository.readText(path))
  if (textAt(spec, 'sourceRef', 'kind') === 'HelmRepository') {
    const index = required(spec['sourceRef'], owner)
    const remote = { repository: textAt(index, 'spec', 'url') ?? '', name: chartName, version: textAt(spec, 'version') }
    const source = remoteChart({ ...remote, isPlainHttp: isPlainHttp(index) }, follower.tools)
    return { source, chartName, defaults: { digest: files, read: (folder) => textsIn(new Repository(folder)) } }
  }
  const { repository, folder } = await sourceFolder(spec['sourceRef'], owner, chartName, follower)
  const texts = textsIn(repository)
  return { source: chartIn(repository, resolve(folder), follower.tools), chartName, defaults: { digest: texts, read: () => texts } }
}

/** The texts of the values files in order, and the pairs for `--set`. A `targetPath` overrides even the inline values. */
function valuesOf(release: KubeObject, { find, application }: Follower): { texts: string[]; set: string[] } {
  const texts: string[] = []
  const set: string[] = []
  for (const reference of listAt(release, 'spec', 'valuesFrom')) {
    const [kind, namespace, name] = referenceOf(reference, release)
    const key = textAt(reference, 'valuesKey') ?? 'values.yaml'
    const target = textAt(reference, 'targetPath')
    const source = find(kind, namespace, name)
    const data = source && dataOf(source)
    if (!data?.has(key) && valueAt(reference, 'optional') === true) continue
    if (data?.size && !data.has(key)) throw cannotFollow(`${kind} ${namespace}/${name} lacks the key ${key}, which its valuesFrom names`)
    const text = data?.get(key)
    if (target) set.push(`${target}=${text === undefined ? guess(target, application.guesses) : setValue(text, reference)}`)
    else if (text === undefined) application.unknownValues.push(`${kind} ${namespace}/${name}`)
    else texts.push(text)
  }
  return { texts: [...texts, toYaml(fieldsAt(release, 'spec', 'values'))], set }
}

/** Flux gives the text to the parser of Helm's --set, and first removes the quotes around it. */
const setValue = (text: string, reference: unknown): string =>
  valueAt(reference, 'literal') ? text.replace(/[\\,{]/g, '\\$&') : text.replace(/^(["'])(.*)\1$/s, '$2')

/** Applies the `postRenderers`, which do not see hooks. */
async function postRendered(output: string, chart: string, renderers: unknown[], skipsHooks: boolean, tools: Tools): Promise<Manifest[]> {
  const documents = documentsOf(output)
  const hooks = await readOutput(chart, skipsHooks ? '' : documents.filter(isHookDocument).join(''))
  const staging = new Staging().add('0/release.yaml', { content: documents.filter((one) => !isHookDocument(one)).join('') })
  for (const [i, renderer] of [{}, ...renderers].entries()) {
    const fields: Fields = { resources: [i === 0 ? 'release.yaml' : `../${i - 1}`] }
    staging.add(`${i}/kustomization.yaml`, { content: toYaml(withOverrides(fields, fieldsAt(renderer, 'kustomize'))) })
  }
  return [...(await buildCopy(staging, String(renderers.length), tools)), ...hooks]
}
