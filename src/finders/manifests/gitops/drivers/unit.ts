/** Renders one application, and adds the objects of other applications that it depends on. */
import { readFileSync } from 'node:fs'
import type { HelmRelease } from '../../../../cluster/threads/handle/drivers/helm.js'
import { groupKindOf } from '../../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { readOutput } from '../../helm/drivers/templates.js'
import { isDeployer } from '../../input/gitops.js'
import { groupOf, isDefinition, isKind } from '../../objects.js'
import type { Manifest } from '../../types.js'
import { ignoreInput } from '../change.js'
import * as shared from '../dependencies.js'
import { listAt, textAt } from '../fields.js'
import type { Application, Chart, Content } from './application.js'
import { type Discovery, plainRoot } from './discovery.js'
import { documentsOf } from './inflate.js'
import { Repository } from './repository.js'
import type { Tools } from './tools.js'
import { digestOf } from './workspace.js'

/** One application, rendered and ready to be checked by itself. */
export interface Unit {
  /** What Flux or Argo CD applies itself. */
  readonly applied: readonly Manifest[]
  /** `applied`, plus the output of `helm template` for `release`. */
  readonly rendered: readonly Manifest[]
  /** The chart that Helm installs, if there is one. */
  readonly release: HelmRelease | undefined
  /** All the application's own objects, with their namespaces filled in. */
  readonly objects: readonly KubeObject[]
  /** The objects that it needs from other applications. They exist before the application is deployed. */
  readonly dependencies: readonly Manifest[]
}

const digests = new WeakMap<KubeObject, string>()

function digestsOf(manifests: readonly Manifest[]): string[] {
  for (const { object } of manifests) if (!digests.has(object)) digests.set(object, digestOf(object))
  return manifests.map(({ object }) => digests.get(object) ?? '').sort()
}

export class Units {
  readonly #discovery: Discovery
  readonly #tools: Tools
  readonly #units = new Map<Application, Promise<Unit>>()

  constructor(discovery: Discovery, tools: Tools) {
    this.#discovery = discovery
    this.#tools = tools
  }

  /** Rejects with 'InvalidManifest' or 'FileUnusable'. */
  of(application: Application): Promise<Unit> {
    if (!this.#units.has(application)) this.#units.set(application, this.#prepare(application))
    return this.#units.get(application) as Promise<Unit>
  }

  /**
   * A digest for an application that cannot be built. It covers the problem, the declaration, the files that were read, and the files in
   * the application's folders.
   */
  problemDigest({ problem, declaration, files, folders }: Application): string {
    const repository = new Repository(this.#discovery.root)
    const below = folders.filter((folder) => repository.hasFolder(folder)).flatMap((folder) => [...repository.walk(folder)])
    const all = new Set([...files, ...below.map(({ path }) => path)].filter((path) => repository.hasFile(path)))
    return digestOf([
      problem,
      declaration?.object,
      [...all].map((file) => digestOf([repository.nameOf(file), readFileSync(file, 'base64')])).sort(),
    ])
  }

  /** A digest of the application's own content. It covers a Flux or Argo CD object only if there is a CRD to validate that object. */
  ownDigest(application: Application): string {
    const { charts = [], manifests, policyOf: _policyOf, verify: _verify, ...settings } = application.content as Content
    const all = [...manifests, ...this.#others(application)]
    const defined = new Set(all.flatMap(({ object }) => (isDefinition(object) ? shared.definedKind(object) : [])))
    const own = manifests.filter(({ object }) => !shared.isDeclaration(object) || defined.has(groupKindOf(object)))
    return digestOf([digestsOf(own), charts.map(({ digest }) => digest), settings, [...application.unsupported]])
  }

  /** A digest of every object that the application could depend on. Unlike dependenciesDigest(), it renders no chart. */
  surroundingsDigest(application: Application): string {
    const own = this.#discovery.manifestsOf(application).map(({ object }) => object)
    const namespaces = new Set([undefined, application.content?.namespace, ...own.map(({ metadata }) => metadata.namespace)])
    const providers = [...this.#awaitedBy(application), ...this.#providersOf(application, own, [])]
    const charts = providers.flatMap(({ content }) => content?.charts ?? []).map(({ digest }) => digest)
    const isNear = ({ object }: Manifest): boolean =>
      isDefinition(object) ||
      (shared.isShareable(object) && namespaces.has(isKind(object, 'Namespace') ? object.metadata.name : object.metadata.namespace))
    return digestOf([digestsOf(this.#others(application).filter(isNear)), charts])
  }

  async dependenciesDigest(application: Application): Promise<string> {
    return digestOf(digestsOf((await this.of(application)).dependencies))
  }

  #others(application: Application): Manifest[] {
    // Take Nodes only from the plain manifests. A Node that an application deploys usually only adds a label.
    const isLent = (one: Application, { object }: Manifest): boolean => one.name === plainRoot || !isKind(object, 'Node')
    return this.#discovery
      .neighboursOf(application)
      .flatMap((one) => this.#discovery.manifestsOf(one).filter((manifest) => isLent(one, manifest)))
  }

  async #prepare(application: Application): Promise<Unit> {
    const { manifests, charts = [], namespace, verify } = application.content as Content
    const others = this.#others(application)
    let definitions = others.filter(({ object }) => shared.concernsDefinitions(object))
    const rendered: { chart: Chart; release: HelmRelease; manifests: Manifest[] }[] = []
    for (const chart of charts) {
      const release = await chart.release()
      let output = await this.#render(chart, release, definitions).catch(ignoreInput)
      if (!output) {
        // The chart may require a CRD that another chart installs.
        definitions = [...definitions, ...(await this.#definitionsOf(this.#discovery.neighboursOf(application)))]
        // A chart that uses `lookup` can fail here, and still install.
        output = await this.#render(chart, release, definitions).catch((error: unknown) =>
          chart.read ? Promise.reject(error) : ignoreInput(error),
        )
      }
      rendered.push({ chart, release, manifests: output ?? [] })
    }
    const all = [...manifests, ...rendered.flatMap((one) => one.manifests)].map((one) => shared.inNamespace(one, namespace))
    verify?.(all)
    const objects = all.map(({ object }) => object)
    definitions = [...definitions, ...(await this.#definitionsOf(this.#providersOf(application, objects, definitions)))]
    const installed = rendered.find(({ chart }) => !chart.read)?.release
    const usesApi = (api: string): boolean => objects.some(({ apiVersion, kind }) => api === apiVersion || api === `${apiVersion}/${kind}`)
    const apiVersions = [...new Set([...(installed?.apiVersions ?? []), ...shared.apiVersionsOf(definitions).filter(usesApi)])]
    return {
      applied: [...manifests, ...rendered.flatMap((one) => (one.chart.read ? one.manifests : []))],
      rendered: [...manifests, ...rendered.flatMap((one) => one.manifests)],
      release: installed && { ...installed, apiVersions },
      objects,
      dependencies: [...shared.definitionsFor(objects, definitions), ...shared.dependenciesOf(objects, others)],
    }
  }

  async #render(chart: Chart, release: HelmRelease, definitions: readonly Manifest[]): Promise<Manifest[]> {
    const apiVersions = [...(release.apiVersions ?? []), ...shared.apiVersionsOf(definitions)]
    const output = await this.#tools.template({ ...release, apiVersions })
    return (chart.read ?? ((text, folder) => readOutput(folder, text)))(output, release.chart)
  }

  /**
   * The applications whose charts may have the CRDs that `objects` still lack. These are the applications that `application` waits for, and
   * those with a chart that is named like part of the API group, such as cert-manager for cert-manager.io.
   */
  #providersOf(application: Application, objects: readonly KubeObject[], definitions: readonly Manifest[]): Application[] {
    const defined = new Set([...objects, ...definitions.map(({ object }) => object)].filter(isDefinition).map(shared.definedKind))
    const lacking = objects.filter((one) => shared.mayNeedDefinition(one) && !isDeployer(one) && !defined.has(groupKindOf(one)))
    if (lacking.length === 0) return []
    const words = lacking.flatMap((one) => groupOf(one).split('.').slice(0, -1))
    const named = this.#discovery
      .neighboursOf(application)
      .filter(({ content }) => content?.charts?.some(({ name }) => words.includes(name)))
    return [...new Set([...this.#awaitedBy(application), ...named])]
  }

  /** The applications that `application` or its ancestors wait for with `dependsOn`, together with their descendants. */
  #awaitedBy(application: Application): Application[] {
    const neighbours = this.#discovery.neighboursOf(application)
    const awaited = new Set<Application>()
    const visit = (one: Application | undefined): void => {
      if (!one?.declaration) return
      const { kind, metadata, spec } = one.declaration.object
      const names = listAt(spec, 'dependsOn').map((to) =>
        [kind.toLowerCase(), textAt(to, 'namespace') ?? metadata.namespace, textAt(to, 'name')].join('/'),
      )
      for (const other of neighbours) if (names.includes(other.name) && awaited.size < awaited.add(other).size) visit(other)
      visit(one.parent)
    }
    visit(application)
    const isAwaited = (one: Application | undefined): boolean => one !== undefined && (awaited.has(one) || isAwaited(one.parent))
    return neighbours.filter(isAwaited)
  }

  /**
   * The CRDs and mutating webhooks in these applications' charts. A chart that fails to render is skipped here, and its own check reports
   * it.
   */
  async #definitionsOf(applications: readonly Application[]): Promise<Manifest[]> {
    const ofChart = (chart: Chart): Promise<Manifest[] | undefined> =>
      this.#tools.workspace
        .once(['definitions', chart.digest], async () => {
          const release = await chart.release()
          const isWanted = (text: string): boolean => /^kind: *["']?(CustomResourceDefinition|MutatingWebhookConfiguration)/m.test(text)
          return readOutput(
            release.chart,
            documentsOf(await this.#tools.template(release))
              .filter(isWanted)
              .join(''),
          )
        })
        .catch(ignoreInput)
    const all = await Promise.all(applications.flatMap(({ content }) => content?.charts ?? []).map(ofChart))
    return all.flatMap((manifests = []) => manifests.filter(({ object }) => shared.concernsDefinitions(object)))
  }
}
