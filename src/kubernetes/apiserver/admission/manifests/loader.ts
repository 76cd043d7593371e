/**
 * Loads webhooks and policies from directories (ManifestBasedAdmissionControlConfig), and reloads them when the files change. A directory is
 * replaced as a whole, and only if all its files are valid.
 */

import { sleep } from '../../../../base/clock.js'
import { messageOf } from '../../../../base/errors.js'
import type { Context } from '../../../../kernel/context.js'
import type { Gates } from '../../../api/gates/history.js'
import { type ManifestDirectory, type ManifestPlugin, manifestPlugins } from '../../../api/meta/admission-manifests.js'
import type { ApiObject, KubeObject } from '../../../api/meta/object.js'
import type { GroupResource } from '../../../api/meta/status.js'
import { builtinRegistry } from '../../../api/registry.js'
import type { ManifestFiles } from '../../ports/manifest-files.js'
import type { StrategyScope } from '../../resource/prepare.js'
import type { HookSource } from '../plugin.js'
import { parseManifests } from './parse.js'

const pollMs = 60_000
/** Lets a program finish rewriting a file, which is empty for a moment. */
const settleMs = 100
const metricPrefix = 'apiserver_manifest_admission_config_controller'

export class ManifestLoader implements HookSource {
  readonly #scope: StrategyScope & { readonly context: Context }
  readonly #files: ManifestFiles
  /** By resource. */
  readonly #objects = new Map<string, readonly KubeObject[]>()
  readonly #hashes = new Map<ManifestPlugin, string>()

  constructor(context: Context, files: ManifestFiles, { kubernetesVersion }: Gates) {
    // This registry accepts the reserved names, and has the kinds even if the server does not serve them.
    const registry = builtinRegistry({ kubernetesVersion, gatesOff: ['ManifestBasedAdmissionControlConfig'] })
    this.#scope = { context, registry }
    this.#files = files
  }

  list<T extends ApiObject>({ resource }: GroupResource): (KubeObject & T)[] {
    return (this.#objects.get(resource) ?? []) as (KubeObject & T)[]
  }

  /** Rejects with 'FileUnusable' if the first load fails. */
  async add(source: ManifestDirectory): Promise<void> {
    await this.#load(source)
    this.#scope.context.spawn('admission-manifests', () => this.#follow(source))
  }

  async #follow(source: ManifestDirectory): Promise<void> {
    const { clock, signal, log } = this.#scope.context
    while (!signal.aborted) {
      const changed = new AbortController()
      const wake = (): void => changed.abort()
      signal.addEventListener('abort', wake)
      // A new watch each time, because the directory itself may have been replaced. It starts before the read, to miss no change.
      const watch = this.#files.watch(source.directory, wake)
      await this.#load(source).catch((error: unknown) => {
        log.warn('Cannot reload admission manifests; the previous ones stay in force', { plugin: source.plugin, error: messageOf(error) })
        this.#record(source.plugin, 'failure')
      })
      await sleep(clock, pollMs, changed.signal).catch(() => {})
      watch.cancel()
      signal.removeEventListener('abort', wake)
      await sleep(clock, settleMs, signal).catch(() => {})
    }
  }

  async #load({ plugin, directory }: ManifestDirectory): Promise<void> {
    const files = await this.#files.read(directory)
    const hash = files.length > 0 ? this.#files.digest(files.map(({ text }) => `${text}\0`).join('')) : ''
    if (hash === this.#hashes.get(plugin)) return
    const { registry } = this.#scope
    const kinds = manifestPlugins[plugin].kinds.flatMap(
      (kind) => registry.findKind({ group: 'admissionregistration.k8s.io', version: 'v1', kind }) ?? [],
    )
    const objects = parseManifests(files, kinds, this.#scope)
    for (const { kind, plural } of kinds)
      this.#objects.set(
        plural,
        objects.filter((object) => object.kind === kind),
      )
    this.#hashes.set(plugin, hash)
    this.#record(plugin, 'success')
  }

  #record(plugin: ManifestPlugin, status: 'success' | 'failure'): void {
    const { metrics, clock, self } = this.#scope.context
    const server = { apiserver_id_hash: this.#files.digest(self.name) }
    const labels = { ...server, plugin, status }
    metrics.counter(`${metricPrefix}_automatic_reloads_total`, 'Loads of admission manifests.').add(1, labels)
    metrics.gauge(`${metricPrefix}_automatic_reload_last_timestamp_seconds`, 'Time of the last load.').set(clock.now() / 1000, labels)
    const info = metrics.gauge(`${metricPrefix}_last_config_info`, 'The hash of the admission manifests in force.')
    info.reset()
    for (const [name, hash] of this.#hashes) info.set(1, { ...server, hash, plugin: name })
  }
}
