/** A random Flux repository that works, in a form that a change can edit. */
import type { Random } from '../../../../src/base/random.js'
import { object } from '../../../finders/manifests/gitops-samples.js'
import type { Files, Place } from '../tool.js'

export interface Change {
  /** Edits the first commit, which must still sync. Its result is passed to change(). */
  prepare?(draft: Draft): unknown
  change(draft: Draft, prepared): void
  readonly hasRelease?: boolean
  readonly isUnsupported?: boolean
}

/** The file with the objects that `flux bootstrap` would create. */
export const syncFile = 'clusters/main/sync.yaml'
/** Long enough for a busy machine. A case that waits for a pod in vain takes this long. */
export const timeout = '30s'

export const podSpec = (name: string) => ({ containers: [{ name, image: `${name}:1` }] })

export const deployment = (name: string, namespace?: string) =>
  object('apps/v1', 'Deployment', name, namespace, {
    spec: {
      replicas: 1,
      selector: { matchLabels: { app: name } },
      template: { metadata: { labels: { app: name } }, spec: podSpec(name) },
    },
  })

export class Draft {
  readonly id: string
  readonly random: Random
  /** The namespace of the application. */
  readonly namespace: string
  /** The files by path. Objects in them can be edited in place. */
  readonly tree: Files = {}
  readonly published: Files[] = []
  readonly source
  /** The Kustomization that deploys the folder `apps`. */
  readonly apps
  readonly web
  readonly settings
  /** The kustomization.yaml of `apps`. Without one, Flux generates it. files() lists the folder's files as its resources. */
  kustomization

  constructor({ id, gitUrl }: Place, random: Random, _hasRelease = false) {
    this.id = id
    this.random = random
    this.namespace = `${id}-shop`
    const spec = { interval: '1h', url: gitUrl, ref: { branch: 'main' } }
    this.source = object('source.toolkit.fluxcd.io/v1', 'GitRepository', id, 'flux-system', { spec })
    this.tree[syncFile] = [this.source, this.fluxKustomization('', './clusters/main')]
    this.tree['clusters/main/namespace.yaml'] = object('v1', 'Namespace', this.namespace, undefined)
    this.apps = this.tree['clusters/main/apps.yaml'] = this.fluxKustomization('-apps', './apps')
    this.web = this.add(deployment('web', this.namespace))
    this.settings = this.add(this.configMap('settings'))
    if (random.chance(0.5)) this.kustomization = {}
  }

  fluxKustomization(suffix: string, path: string) {
    const spec = { interval: '1h', timeout, path, prune: true, sourceRef: { kind: 'GitRepository', name: this.id } }
    return object('kustomize.toolkit.fluxcd.io/v1', 'Kustomization', this.id + suffix, 'flux-system', { spec })
  }

  configMap(name: string, data: object = { mode: 'fast' }, namespace = this.namespace) {
    return object('v1', 'ConfigMap', name, namespace, { data })
  }

  /** Adds an object to a folder, in a file of its own. */
  add(one, folder = 'apps') {
    this.tree[`${folder}/${one.kind.toLowerCase()}-${one.metadata.name}.yaml`] = one
    return one
  }

  remove(one): void {
    for (const [path, content] of Object.entries(this.tree)) if (content === one) delete this.tree[path]
  }

  /** A snapshot of the repository. */
  files(): Files {
    const resources = Object.keys(this.tree).flatMap((path) => /^apps\/(.*\.yaml)$/.exec(path)?.[1] ?? [])
    const listing = this.kustomization && { 'apps/kustomization.yaml': { resources, ...this.kustomization } }
    return JSON.parse(JSON.stringify({ ...this.tree, ...listing }))
  }
}
