/** A random Flux repository that works, in a form that a change can edit. */
import type { Random } from '../../../../src/base/random.js'
import { object } from '../../../finders/manifests/gitops-samples.js'
import { customKind } from '../objects.js'
import type { Files, Place } from '../tool.js'

export interface Change<D = Draft> {
  /** Edits the first commit, which must still sync. Its result is passed to change(). */
  prepare?(draft: D): unknown
  change(draft: D, prepared): void
  readonly isUnsupported?: boolean
}

/** The file with the objects that `flux bootstrap` would create. */
export const syncFile = 'clusters/main/sync.yaml'
/** Long enough for a busy machine. A case that waits for a pod in vain takes this long. */
export const timeout = '30s'

const podSpec = (name: string) => ({ containers: [{ name, image: `${name}:1` }] })

export const deployment = (name: string, namespace?: string) =>
  object('apps/v1', 'Deployment', name, namespace, {
    spec: {
      replicas: 1,
      selector: { matchLabels: { app: name } },
      template: { metadata: { labels: { app: name } }, spec: podSpec(name) },
    },
  })

export const job = (name: string, namespace?: string) =>
  object('batch/v1', 'Job', name, namespace, { spec: { template: { spec: { ...podSpec(name), restartPolicy: 'Never' } } } })

/** Changes a Deployment's selector, which is immutable. */
export function changeSelector({ spec }): void {
  spec.selector.matchLabels.tier = 'front'
  spec.template.metadata.labels.tier = 'front'
}

/** Makes a workload's pods wait for ever, for a key that the ConfigMap lacks. */
export function needMissingKey({ spec }, name: string): void {
  spec.template.spec.containers[0].env = [{ name: 'LEVEL', valueFrom: { configMapKeyRef: { name, key: 'level' } } }]
}

export class Draft {
  readonly id: string
  readonly place: Place
  readonly random: Random
  /** The namespace of the application. */
  readonly namespace: string
  /** The files by path. Objects in them can be edited in place. */
  readonly tree: Files = {}
  readonly source
  /** The Kustomization that deploys the folder `apps`. */
  readonly apps
  readonly web
  readonly settings
  /** The kustomization.yaml of `apps`. Without one, Flux generates it. files() lists the folder's files as its resources. */
  kustomization

  constructor(place: Place, random: Random) {
    const { id, gitUrl } = place
    this.id = id
    this.place = place
    this.random = random
    this.namespace = `${id}-shop`
    const spec = { interval: '1h', url: gitUrl, ref: { branch: 'main' } }
    this.source = object('source.toolkit.fluxcd.io/v1', 'GitRepository', id, 'flux-system', { spec })
    this.tree[syncFile] = [this.source, this.#fluxKustomization(id, './clusters/main')]
    this.addNamespace('shop')
    this.apps = this.addKustomization('apps')
    this.web = this.add(deployment('web', this.namespace))
    this.settings = this.add(this.configMap('settings'))
    this.#vary()
  }

  #vary(): void {
    const { random, namespace } = this
    const { spec } = this.apps
    if (random.chance(0.5)) this.kustomization = {}
    if (random.chance(0.3)) spec.targetNamespace = namespace
    if (random.chance(0.3)) spec.wait = true
    if (random.chance(0.2)) spec.retryInterval = '30m'
    if (random.chance(0.2)) spec.commonMetadata = { labels: { team: 'shop' } }
    if (random.chance(0.2)) spec.postBuild = { substitute: { CLUSTER: 'main' } }
    if (random.chance(0.3)) this.add(object('v1', 'ServiceAccount', 'robot', namespace), 'apps/access')
    if (random.chance(0.3))
      this.add(object('v1', 'Service', 'web', namespace, { spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } }))
    if (random.chance(0.2)) spec.dependsOn = [{ name: this.addInfrastructure().metadata.name }]
  }

  #fluxKustomization(name: string, path: string) {
    const spec = { interval: '1h', timeout, path, prune: true, sourceRef: { kind: 'GitRepository', name: this.id } }
    return object('kustomize.toolkit.fluxcd.io/v1', 'Kustomization', name, 'flux-system', { spec })
  }

  /** Adds a Flux Kustomization that deploys this folder. */
  addKustomization(folder: string) {
    return this.add(this.#fluxKustomization(`${this.id}-${folder}`, `./${folder}`), 'clusters/main')
  }

  addInfrastructure() {
    this.add(this.configMap('shared'), 'infra')
    return this.addKustomization('infra')
  }

  /** Returns the namespace's name. */
  addNamespace(suffix: string): string {
    return this.add(object('v1', 'Namespace', `${this.id}-${suffix}`, undefined), 'clusters/main').metadata.name
  }

  configMap(name: string, data: object = { mode: 'fast' }, namespace = this.namespace) {
    return object('v1', 'ConfigMap', name, namespace, { data })
  }

  /** The CRD of the kind Widget, whose spec has these integer fields. */
  definition(...fields: string[]) {
    const group = `${this.id}.example.com`
    const properties = Object.fromEntries(fields.map((name) => [name, { type: 'integer' }]))
    const schema = { openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties } } } }
    const names = { kind: customKind, plural: 'widgets' }
    const spec = { group, names, scope: 'Namespaced', versions: [{ name: 'v1', served: true, storage: true, schema }] }
    return object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', `widgets.${group}`, undefined, { spec })
  }

  widget(spec: object) {
    return object(`${this.id}.example.com/v1`, customKind, 'first', this.namespace, { spec })
  }

  /** Adds an object to a folder, in a file of its own. */
  add(one, folder = 'apps') {
    this.tree[`${folder}/${one.kind.toLowerCase()}-${one.metadata.name.replace(/[^\w-]/g, '')}.yaml`] = one
    return one
  }

  remove(one): void {
    for (const [path, content] of Object.entries(this.tree)) if (content === one) delete this.tree[path]
  }

  /** Puts `kustomize.toolkit.fluxcd.io/KEY` on an object, as a label or as an annotation. */
  mark({ metadata }, key: string, value: string): void {
    metadata[this.random.pick(['labels', 'annotations'])] = { [`kustomize.toolkit.fluxcd.io/${key}`]: value }
  }

  /** A snapshot of the repository. */
  files(): Files {
    const resources = Object.keys(this.tree).flatMap((path) => /^apps\/(.*\.yaml)$/.exec(path)?.[1] ?? [])
    const listing = this.kustomization && { 'apps/kustomization.yaml': { resources, ...this.kustomization } }
    return JSON.parse(JSON.stringify({ ...this.tree, ...listing }))
  }
}
