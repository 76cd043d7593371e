/**
 * Discovers the applications in one revision of a repository. It builds what each Flux or Argo CD object deploys ("follows" the object),
 * and repeats that for the Flux and Argo CD objects in the result.
 */
import { basename, join } from 'node:path'
import { messageOf } from '../../../../base/errors.js'
import { getOwn } from '../../../../base/records.js'
import { groupKindOf } from '../../../../faults/verdicts/invariants/cluster-state.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import { deployerOf, isDeployer, isFluxObject } from '../../input/gitops.js'
import { isKind } from '../../objects.js'
import type { Manifest } from '../../types.js'
import { applicationsMax } from '../application-set.js'
import { isAboutInput } from '../change.js'
import { inNamespace } from '../dependencies.js'
import { cannotFollow, listAt, SyncFailure, textAt } from '../fields.js'
import { withGuessedVariables } from '../variables.js'
import { type Application, type Content, type Follower, newApplication, requireSupport } from './application.js'
import { followApplication } from './argo.js'
import { followApplicationSet } from './argo-set.js'
import { sourcesOf } from './argo-source.js'
import { fetchRepository } from './downloads.js'
import { pathsOf } from './entries.js'
import { followInstance, followKustomization } from './flux-kustomization.js'
import { followRelease } from './flux-release.js'
import { referenceOf } from './flux-source.js'
import { normalizedUrl } from './git.js'
import { Repository } from './repository.js'
import type { Tools } from './tools.js'
import { digestOf } from './workspace.js'
import { WrittenObjects } from './written-objects.js'

export interface DiscoverySettings {
  readonly root: string
  /** The addresses of the repository, from normalizedUrl(). */
  readonly remotes: readonly string[]
  readonly tools: Tools
  /** Whether the user excluded the application. Its `folders` are those that its declaration names. */
  readonly excludes: (application: Application) => boolean
  readonly excludesObject?: (application: Application, manifest: Manifest) => boolean
}

/** The name of the root application that holds the input's manifests that nothing else deploys. Every application can use its objects. */
export const plainRoot = 'other manifests'

const releaseKind = 'helm.toolkit.fluxcd.io/HelmRelease'

const followers: Readonly<Record<string, (declaration: Manifest, follower: Follower) => Promise<Content>>> = {
  [releaseKind]: ({ object }, follower) => followRelease(object, follower),
  'kustomize.toolkit.fluxcd.io/Kustomization': ({ object }, follower) => followKustomization(object, follower),
  'fluxcd.controlplane.io/FluxInstance': ({ object }, follower) => followInstance(object, follower),
  'argoproj.io/Application': followApplication,
  'argoproj.io/ApplicationSet': followApplicationSet,
}

export const applicationName = ({ kind, metadata }: KubeObject): string =>
  [kind.toLowerCase(), metadata.namespace || '-', metadata.name].join('/')

type Outcome = Pick<Application, 'content' | 'problem' | 'failure'>

export class Discovery {
  applications: Application[] = []
  readonly root: string
  readonly #settings: DiscoverySettings
  readonly written: WrittenObjects
  readonly #objects = new WeakMap<Content, Manifest[]>()

  constructor(settings: DiscoverySettings) {
    this.root = settings.root
    this.#settings = settings
    this.written = new WrittenObjects(settings.root)
  }

  /** Sets the application's `content` from `load`. If the input makes that fail, it sets `problem` instead. */
  async fill(application: Outcome, load: () => Promise<Content>): Promise<void> {
    try {
      application.content = await load()
    } catch (error) {
      this.#settings.tools.signal?.throwIfAborted()
      if (!isAboutInput(error)) throw error
      application.problem = this.#settings.tools.workspace.withoutPaths(messageOf(error))
      if (error instanceof SyncFailure) application.failure = error
    }
  }

  /** Removes the excluded objects. Flux and Argo CD objects are kept, so that their applications can be listed as excluded. */
  withoutExcluded(application: Application, content: Content): Content {
    const isKept = (one: Manifest): boolean => isDeployer(one.object) || !this.#settings.excludesObject?.(application, one)
    const manifests = content.manifests.filter(isKept)
    return manifests.length === content.manifests.length ? content : { ...content, manifests, mayBeEmpty: true }
  }

  /** Follows all that the root declares, apart from HelmReleases. */
  async followFrom(root: Application): Promise<void> {
    let pending = this.#declaredBy(root)
    while (pending.length > 0) {
      // One Kustomization can supply the source or variables of another, so follow those with the fewest missing references first.
      const lacking = pending.map((one) => this.#missingReferences(one))
      const wave = pending.filter((_, i) => lacking[i] === Math.min(...lacking))
      const contents = await Promise.all(wave.map((one) => this.#follow(one)))
      // Store the contents only after the whole wave, so that an application's lookups do not depend on which build ends first.
      for (const [i, one] of wave.entries()) if (contents[i]) one.content = contents[i]
      pending = [...pending.filter((one) => !wave.includes(one)), ...wave.flatMap((one) => this.#declaredBy(one))]
    }
  }

  /** Follows the HelmReleases. Call it last, because any other application may supply a release's source or values. */
  async followReleases(): Promise<void> {
    const releases = this.applications.filter((one) => isRelease(one) && !one.isExcluded && !one.problem)
    const contents = await Promise.all(releases.map((one) => this.#follow(one)))
    for (const [i, one] of releases.entries()) if (contents[i]) one.content = contents[i]
  }

  /** The application's objects, apart from those of its charts, with their namespaces filled in. */
  manifestsOf({ content }: Application): Manifest[] {
    if (!content) return []
    const manifests = this.#objects.get(content) ?? content.manifests.map((one) => inNamespace(one, content.namespace))
    this.#objects.set(content, manifests)
    return manifests
  }

  /** The other applications of the same cluster. The plain manifests are first, so that a Secret there replaces an encrypted one. */
  neighboursOf(application: Application): Application[] {
    const others = this.applications.filter((one) => one !== application)
    if (application.root === plainRoot) return others
    return [...others.filter(({ name }) => name === plainRoot), ...others.filter(({ root }) => root === application.root)]
  }

  /** Adds the applications that the parent's objects declare, and returns those to follow now. */
  #declaredBy(parent: Application): Application[] {
    const added: Application[] = []
    for (const written of parent.content?.manifests.filter(({ object }) => isDeployer(object)) ?? []) {
      const usual = isFluxObject(written.object) ? 'flux-system' : 'argocd'
      const declaration = inNamespace(written, parent.content?.isSynced ? parent.content.namespace : usual)
      const name = applicationName(declaration.object)
      const known = this.applications.find((one) => one.root === parent.root && one.name === name)
      // The Kustomization that `flux bootstrap` writes declares itself, and so can an Application.
      const isOwnAncestor = (one: Application | undefined): boolean => one !== undefined && (one === known || isOwnAncestor(one.parent))
      if (
        known &&
        (isOwnAncestor(parent) || digestOf(known.declaration?.object['spec'] ?? 0) === digestOf(declaration.object['spec'] ?? 0))
      )
        continue
      const folders = pathsOf(declaration.object).map((path) => join(this.#settings.root, path))
      const application = newApplication({ name, root: parent.root, declaration, parent, folders })
      application.isExcluded = this.#settings.excludes(application)
      if (this.applications.length >= applicationsMax) application.problem = `the repository has more than ${applicationsMax} applications`
      this.applications.push(application)
      if (!application.isExcluded && !application.problem && !isRelease(application)) added.push(application)
    }
    return added
  }

  #missingReferences(application: Application): number {
    const object = application.declaration?.object as KubeObject
    const source = textAt(object, 'spec', 'sourceRef', 'kind') === 'GitRepository' ? [Object(object['spec']).sourceRef] : []
    return [...listAt(object, 'spec', 'postBuild', 'substituteFrom'), ...source]
      .map((reference) => referenceOf(reference, object))
      .filter((reference) => reference[2] !== 'flux-system' && !this.#deployed(this.neighboursOf(application), ...reference).length).length
  }

  async #follow(application: Application): Promise<Content | undefined> {
    const declaration = application.declaration as Manifest
    const attempt: Outcome = {}
    await this.fill(attempt, async () => {
      const { object } = declaration
      const follow = getOwn(followers, groupKindOf(object))
      if (!follow) throw cannotFollow(`a check does not follow what ${deployerOf(object)} deploys for a ${object.kind}`)
      requireSupport(object, application)
      const isInRoot = !application.parent?.declaration && isFluxObject(object)
      const resolved = isInRoot ? withGuessedVariables(declaration, application.guesses) : declaration
      return this.withoutExcluded(application, await follow(resolved, this.#followerOf(application)))
    })
    const { content, ...problem } = attempt
    if (!application.failure) Object.assign(application, problem)
    return content
  }

  #deployed(applications: readonly Application[], kind: string, namespace: string, name: string): KubeObject[] {
    const matches = ({ kind: own, metadata }: KubeObject): boolean => own === kind && metadata.name === name
    return applications.flatMap((one) =>
      (one.content?.manifests ?? [])
        .map(({ object }) => object)
        .filter(
          (object) =>
            matches(object) && (object.metadata.namespace || (one.content?.isSynced ? one.content.namespace : namespace)) === namespace,
        ),
    )
  }

  #followerOf(application: Application): Follower {
    const neighbours = this.neighboursOf(application)
    const only = (objects: readonly KubeObject[]): KubeObject | undefined =>
      new Set(objects.map(({ metadata: _, ...content }) => digestOf(content))).size === 1 ? objects[0] : undefined
    const list = (kind: string): KubeObject[] =>
      neighbours.flatMap((one) => this.manifestsOf(one).flatMap(({ object }) => (object.kind === kind ? object : [])))
    return {
      application,
      tools: this.#settings.tools,
      find: (...reference) => {
        const found = this.#deployed(neighbours, ...reference)[0] ?? only(this.written.find(...reference))
        if (found) this.#settings.tools.secrets.learn(found)
        return found
      },
      list,
      listWritten: (kind) => this.written.list(kind),
      mentions: (...texts) =>
        this.written.mentions(texts) || list('ConfigMap').some(({ data }) => texts.every((text) => JSON.stringify(data)?.includes(text))),
      repositoryAt: async (url, revision, path) => {
        const own = new Repository(this.#settings.root, application.files)
        if (url !== undefined && !this.#isOwn(url, path, own)) return fetchRepository(url, revision, this.#settings.tools)
        if (url !== undefined && !this.#settings.remotes.includes(normalizedUrl(url)))
          application.assumed.assume('own-source', 'These sources have the checked files', url)
        if (revision && !/^(HEAD|(refs\/heads\/)?(main|master))$/.test(revision))
          application.assumed.assume('own-source', 'These revisions have the checked files', revision)
        return own
      },
    }
  }

  /**
   * Whether `url` refers to the checked repository. A fork, or a copy without Git, refers to itself by an address that is not among its
   * remotes. Such an address is recognized by whether the paths that are used with it exist here.
   */
  #isOwn(url: string, path: string, own: Repository): boolean {
    const { remotes, root } = this.#settings
    const address = normalizedUrl(url)
    if (remotes.includes(address)) return true
    const isSameName = remotes.some((remote) => basename(remote) === basename(address))
    if (!isSameName && remotes.some((remote) => this.written.addresses().has(remote))) return false
    const exists = (given: string): boolean => /\w/.test(given) && own.has(join(root, given))
    const sources = this.applications.flatMap(({ declaration }) => (declaration ? sourcesOf(declaration.object) : []))
    const likely = sources.flatMap((one) => (exists(textAt(one, 'path') ?? '') ? normalizedUrl(textAt(one, 'repoURL') ?? '') : []))
    if (exists(path) || likely.includes(address)) return true
    // `path` may be the root, which exists in every repository and so is no evidence. In that case, decide by the repository's name.
    return !/\w/.test(path) && (isSameName || remotes.length + likely.length === 0)
  }
}

const isRelease = ({ declaration }: Application): boolean => declaration !== undefined && isKind(declaration.object, releaseKind)
