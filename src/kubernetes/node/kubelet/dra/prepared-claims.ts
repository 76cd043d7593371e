/**
 * Has DRA drivers prepare a pod's claims, and unprepare each after its last pod (pkg/kubelet/cm/dra/manager.go). Each use is recorded on
 * disk before the driver is called, so that a later kubelet can undo it even when the pod is gone from the API. The calls are idempotent.
 */

import { messageOf } from '../../../../base/errors.js'
import { createLimiter } from '../../../../base/limiter.js'
import { claimNameOf } from '../../../api/devices/pod-claims.js'
import type { Container, Pod } from '../../../api/types/core-v1.js'
import type { ContainerConfig, NodeLocation } from '../../runtime/runtime.js'
import type { CsiHost } from '../csi/host.js'
import type { PluginRegistry } from '../plugin-registry.js'
import type { Volumes } from '../volumes.js'
import { cdiDirectories, withCdiDevices } from './cdi.js'
import { type DraParts, DraPlugins } from './plugins.js'
import { reservedClaims } from './reserved-claims.js'

/** One pod's use of one driver's part of a claim. */
interface Use {
  readonly podUid: string
  readonly driver: string
  readonly claim: { readonly namespace: string; readonly name: string; readonly uid: string }
}

interface PreparedDevice {
  /** The claim's requests that the device satisfies. Empty: all. */
  readonly requestNames: readonly string[]
  readonly cdiDeviceIds: readonly string[]
}

const timeoutMs = 45_000
const keyOf = ({ driver, claim }: Use): string => `${claim.uid}_${driver}`
const fileOf = (use: Use): string => `${use.podUid}_${keyOf(use)}`

export class PreparedClaims {
  readonly plugins: DraPlugins
  readonly #parts: DraParts & { readonly volumes: Volumes }
  readonly #host: CsiHost
  readonly #directory: string
  /** By file name. */
  readonly #uses: Promise<Map<string, Use>>
  /** What this kubelet has prepared, by keyOf(). */
  readonly #prepared = new Map<string, readonly PreparedDevice[]>()
  readonly #exclusively = createLimiter(1)

  constructor(parts: DraParts & { readonly volumes: Volumes }, host: CsiHost, registry: PluginRegistry) {
    this.plugins = new DraPlugins(parts, host, registry)
    this.#parts = parts
    this.#host = host
    this.#directory = `${parts.config.directory}/dra`
    this.#uses = this.#load()
  }

  /** Prepares all of the pod's claims, and returns their devices by claim name. */
  async prepare(pod: Pod): Promise<Map<string, PreparedDevice[]>> {
    const devices = new Map<string, PreparedDevice[]>()
    for (const { metadata, status } of await reservedClaims(this.#parts, pod)) {
      const { namespace = '', name, uid = '' } = metadata
      const own: PreparedDevice[] = []
      for (const driver of new Set(status?.allocation?.devices?.results?.map((result) => result.driver)))
        own.push(
          ...(await this.#exclusively(() => this.#prepare({ podUid: pod.metadata.uid ?? '', driver, claim: { namespace, name, uid } }))),
        )
      devices.set(name, own)
    }
    return devices
  }

  /** Adds the devices that a container has claimed. `locate` maps a path on the node to the machine's. */
  async addDevices(
    pod: Pod,
    container: Container,
    config: ContainerConfig,
    locate: (path: string) => NodeLocation,
  ): Promise<ContainerConfig> {
    const wanted = requestsOf(pod, container)
    if (wanted.length === 0) return config
    const prepared = await this.prepare(pod)
    const names = wanted.flatMap(({ claim, request }) =>
      (prepared.get(claim) ?? [])
        .filter(({ requestNames }) => !request || requestNames.length === 0 || requestNames.includes(request))
        .flatMap(({ cdiDeviceIds }) => cdiDeviceIds),
    )
    return withCdiDevices(config, names, await this.#host.cdiSpecs(cdiDirectories(locate)), locate)
  }

  /** Ends the uses of the selected pods, whose containers must have stopped. A failure does not stop the others, and is thrown at the end. */
  async release(isSelected: (podUid: string) => boolean): Promise<void> {
    const uses = await this.#uses
    const selected = [...uses.values()].filter(({ podUid }) => isSelected(podUid))
    const results = await Promise.allSettled(selected.map((use) => this.#exclusively(() => this.#unprepare(use, uses))))
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }

  async #prepare(use: Use): Promise<readonly PreparedDevice[]> {
    const known = this.#prepared.get(keyOf(use))
    if (known) return this.#record(use).then(() => known)
    const call = await this.plugins.get(use.driver)
    await this.#record(use)
    const { claims } = await call('NodePrepareResources', { claims: [use.claim] }, timeoutMs)
    const devices = resultOf('NodePrepareResources', use, claims)?.devices ?? []
    this.#prepared.set(keyOf(use), devices)
    return devices
  }

  async #record(use: Use): Promise<void> {
    const uses = await this.#uses
    if (uses.has(fileOf(use))) return
    await this.#parts.volumes.writeFile(`${this.#directory}/${fileOf(use)}`, JSON.stringify(use))
    uses.set(fileOf(use), use)
  }

  async #unprepare(use: Use, uses: Map<string, Use>): Promise<void> {
    if (!uses.has(fileOf(use))) return
    if (![...uses.values()].some((other) => other.podUid !== use.podUid && keyOf(other) === keyOf(use))) {
      this.#prepared.delete(keyOf(use))
      const call = await this.plugins.get(use.driver)
      resultOf('NodeUnprepareResources', use, (await call('NodeUnprepareResources', { claims: [use.claim] }, timeoutMs)).claims)
    }
    await this.#parts.volumes.remove(`${this.#directory}/${fileOf(use)}`)
    uses.delete(fileOf(use))
  }

  async #load(): Promise<Map<string, Use>> {
    const { volumes, context } = this.#parts
    const uses = new Map<string, Use>()
    for (const file of await volumes.list(this.#directory))
      try {
        uses.set(file, JSON.parse(await volumes.readFile(`${this.#directory}/${file}`)))
      } catch (error) {
        // The kubelet died while it wrote the record, so it had not called the driver yet.
        context.log.debug('incomplete record of a ResourceClaim', { file, error: messageOf(error) })
      }
    return uses
  }
}

/** Throws if the driver has reported an error for the claim, or has left it out. */
function resultOf<R extends { error: string }>(method: string, { claim }: Use, results: { uid: string; result: R | null }[]): R | null {
  const entry = results.find(({ uid }) => uid === claim.uid)
  if (!entry) throw new Error(`${method} skipped 1 ResourceClaims`)
  if (entry.result?.error) throw new Error(`${method} failed for ResourceClaim ${claim.name}: ${entry.result.error}`)
  return entry.result
}

/** The ResourceClaims that a container uses, each with one request or, without `request`, all. */
function requestsOf(pod: Pod, container: Container): { claim: string; request?: string | undefined }[] {
  const named = (container.resources?.claims ?? []).flatMap(({ name, request }) => {
    const podClaim = pod.spec?.resourceClaims?.find((each) => each.name === name)
    const resolved = podClaim && claimNameOf(pod, podClaim)
    return typeof resolved === 'object' && resolved.name ? [{ claim: resolved.name, request }] : []
  })
  const { resourceClaimName: claim = '', requestMappings = [] } = pod.status?.extendedResourceClaimStatus ?? {}
  const own = requestMappings.filter(({ containerName }) => containerName === container.name)
  return [...named, ...own.map(({ requestName }) => ({ claim, request: requestName }))]
}
