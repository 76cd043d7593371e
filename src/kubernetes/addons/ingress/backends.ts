/** Resolves backends to endpoints. It reads the caches directly, so a change applies to the next request, without a reconcile. */
import type { Service } from '../../api/types/core-v1.js'
import type { EndpointSlice } from '../../api/types/discovery-v1.js'
import type { Informer } from '../../client/informer.js'
import { endpointSlices, services } from '../../client/resources.js'
import type { ControllerKit } from '../../controllers/framework/controller.js'
import type { Address } from '../../node/network/protocol.js'
import { targetsOf } from '../../node/proxy/endpoints.js'
import type { Backend } from './routing-table.js'

export class Backends {
  readonly services: Informer<Service>
  readonly #slices: Informer<EndpointSlice>
  readonly #turns = new WeakMap<Backend, number>()
  #resolved = new WeakMap<Backend, readonly Address[]>()

  constructor(kit: ControllerKit) {
    this.services = kit.watch(services)
    this.#slices = kit.watch(endpointSlices, {
      indexes: { service: ({ metadata }) => [`${metadata.namespace}/${metadata.labels?.['kubernetes.io/service-name']}`] },
    })
    const forget = () => {
      this.#resolved = new WeakMap()
    }
    for (const informer of [this.services, this.#slices]) informer.addHandler({ add: forget, update: forget, delete: forget })
  }

  /** Round robin. */
  pick(backend: Backend, failed: readonly Address[]): Address | undefined {
    const all = this.#resolved.get(backend) ?? this.#remember(backend)
    const left = failed.length === 0 ? all : all.filter(({ host, port }) => !failed.some((one) => one.host === host && one.port === port))
    const turn = this.#turns.get(backend) ?? 0
    if (failed.length === 0) this.#turns.set(backend, turn + 1)
    return left[turn % left.length]
  }

  /** The ready endpoints or, if there are none, those that still serve. Throws if the Service or its port does not exist. */
  resolve({ namespace, service, port }: Backend, followAlias = true): Address[] {
    const key = `${namespace}/${service}`
    const spec = this.services.cache.get(key)?.spec
    if (!spec) throw new Error(`Service ${key} does not exist`)
    const found = spec.ports?.find((one) => one.protocol === 'TCP' && (one.name === port || one.port === port))
    const number = found?.port ?? port
    if (spec.type === 'ExternalName' && typeof number === 'number') {
      const host = spec.externalName ?? ''
      const [name = '', otherNamespace = '', zone] = host.split('.')
      if (zone !== 'svc') return [{ host, port: number }]
      if (!followAlias) throw new Error(`Service ${key} is an ExternalName behind another ExternalName`)
      return this.resolve({ namespace: otherNamespace, service: name, port: number }, false)
    }
    if (!found) throw new Error(`Service ${key} has no TCP port ${JSON.stringify(port)}`)
    return targetsOf(this.#slices.cache.byIndex('service', key), found.name ?? '', 'TCP').all.map((target) => ({
      host: target.ip,
      port: target.port,
    }))
  }

  #remember(backend: Backend): readonly Address[] {
    let endpoints: Address[] = []
    try {
      endpoints = this.resolve(backend)
    } catch {
      // The routing table reports this as an event.
    }
    this.#resolved.set(backend, endpoints)
    return endpoints
  }
}
