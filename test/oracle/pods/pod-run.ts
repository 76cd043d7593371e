/** One sequence's pod on one node. */
import { execFileSync } from 'node:child_process'
import { chmodSync, closeSync, constants, mkdirSync, openSync, rmSync, writeFileSync, writeSync } from 'node:fs'
import { until } from '../../support/until.js'
import { Draft, type Name, names, type ProbeKind, roles } from './draft.js'
import type { Observed } from './observer.js'
import type { TestNode } from './testbed.js'
import type { Trait } from './traits.js'

const probeKinds: readonly ProbeKind[] = ['startup', 'liveness', 'readiness']
let runs = 0

export class PodRun {
  /** All have the same length, which some messages show. */
  readonly namespace = `run-${10_000 + runs++}`
  readonly draft = new Draft()
  /** The names of its ConfigMaps and Secrets. */
  readonly created: string[] = []
  readonly #node: TestNode
  readonly #directory: string

  constructor(node: TestNode, traits: readonly Trait[]) {
    this.#node = node
    this.#directory = `${node.host?.dir ?? ''}/${this.namespace}`
    for (const { apply } of traits) apply(this.draft)
  }

  get observed(): Observed {
    return this.#node.observer.of(this.namespace)
  }

  async create(): Promise<void> {
    const { client, name, host } = this.#node
    const { namespace } = this
    const manifest = this.draft.manifest(namespace, name, this.#directory)
    if (host) this.#createFiles()
    await client.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
    await this.createObjects('present')
    for (const ref of ['serviceaccount/default', 'configmap/kube-root-ca.crt']) await until(ref, () => client.get(ref, { namespace }))
    await client.create(manifest)
  }

  async createObjects(name: string): Promise<void> {
    this.created.push(name)
    for (const kind of ['ConfigMap', 'Secret'])
      await this.#node.client
        .create({ apiVersion: 'v1', kind, metadata: { name, namespace: this.namespace }, data: { key: btoa('value') } })
        .catch((error) => (error.code === 'AlreadyExists' ? undefined : Promise.reject(error)))
  }

  /** Has the container run a script, if it is waiting for one. */
  command(name: Name, script: string): void {
    if (!this.draft.has(name)) return
    try {
      const pipe = openSync(`${this.#directory}/${name}/commands`, constants.O_WRONLY | constants.O_NONBLOCK)
      writeSync(pipe, `${script}\n`)
      closeSync(pipe)
    } catch (error) {
      if (error.code !== 'ENXIO') throw error
    }
  }

  toggleProbe(name: Name, kind: ProbeKind): void {
    const probe = this.draft.has(name) && this.draft.container(name)[`${kind}Probe`]
    if (!JSON.stringify(probe ?? '').includes(kind)) return
    const { failing } = this.draft
    if (!failing.delete(`${name}/${kind}`)) failing.add(`${name}/${kind}`)
    this.#writeProbeFile(name, kind)
  }

  async setImage(name: Name, image: string): Promise<void> {
    if (this.draft.has(name)) await this.patch({ spec: { [roles[name] === 'main' ? 'containers' : 'initContainers']: [{ name, image }] } })
  }

  /** A change that the API server refuses is refused for both nodes. */
  async patch(patch: object, subresource?: string): Promise<void> {
    // While upstream waits for a volume, it sees a new spec only every two minutes.
    const { pod, events } = this.observed
    const waitsForVolume = !pod?.status.podIP && [...events.values()].some(({ reason }) => reason === 'FailedMount')
    if (waitsForVolume && 'spec' in patch) return
    await this.#node.client
      .patch('pod/app', patch, { namespace: this.namespace, type: 'strategic', subresource })
      .catch((error) => (error.code === 'Invalid' ? undefined : Promise.reject(error)))
  }

  /** Kills the process that holds the pod's namespaces, if it runs. */
  async killSandbox(): Promise<void> {
    const labels = `labels."io.cri-containerd.kind"==sandbox,labels."io.kubernetes.pod.namespace"==${this.namespace}`
    await this.#node.host.run(
      `for id in $(ctr -n k8s.io containers list -q '${labels}'); do ctr -n k8s.io tasks kill -s KILL $id || true; done`,
    )
  }

  delete(gracePeriodSeconds?: number): Promise<void> {
    return this.#node.client.delete('pod/app', { namespace: this.namespace, gracePeriodSeconds })
  }

  async remove(): Promise<void> {
    await this.delete(0)
    await this.patch({ metadata: { finalizers: null } })
  }

  #createFiles(): void {
    const present = names.filter((name) => this.draft.has(name))
    for (const name of present) {
      mkdirSync(`${this.#directory}/${name}`, { recursive: true })
      for (const kind of probeKinds) this.#writeProbeFile(name, kind)
    }
    chmodSync(this.#directory, 0o755)
    execFileSync('mkfifo', ['-m', '666', ...present.map((name) => `${this.#directory}/${name}/commands`)])
  }

  #writeProbeFile(name: Name, kind: ProbeKind): void {
    const file = `${this.#directory}/${name}/${kind}`
    if (this.draft.failing.has(`${name}/${kind}`)) rmSync(file, { force: true })
    else writeFileSync(file, 'ok')
  }
}
