/** Keeps the routing table and the listeners up to date, and reports to each Ingress through its status and events. */

import { textOfBase64 } from '../../../base/bytes.js'
import { messageOf } from '../../../base/errors.js'
import type { Secret } from '../../api/types/core-v1.js'
import type { Ingress, IngressClass } from '../../api/types/networking-v1.js'
import type { Client } from '../../client/client.js'
import type { Informer } from '../../client/informer.js'
import { ingressClasses, ingresses, keyOf, secrets } from '../../client/resources.js'
import type { ControllerKit, ReconcileResult } from '../../controllers/framework/controller.js'
import { enqueueKeys } from '../../controllers/framework/enqueue.js'
import type { NetworkClient } from '../../node/network/protocol.js'
import { Backends } from './backends.js'
import {
  className,
  classNameOf,
  controllerName,
  defaultAnnotation,
  isDefault,
  isServed,
  listenAddress,
  reportedPorts,
  reportPorts,
} from './class.js'
import { type Listener, openListener, portsForPods, standardPorts } from './listeners.js'
import { routeRequest } from './router.js'
import { type Notice, RoutingTable } from './routing-table.js'
import type { IngressServer, KeyPair, Router, Scheme } from './server.js'

export interface ListenConfig {
  readonly ports: Readonly<Partial<Record<Scheme, number>>>
  /** False on the sim runtime, where nothing listens. */
  readonly hasTraffic: boolean
}

/** Queue keys besides the namespace/name of each Ingress. */
const keys = { routes: 'routes', defaultClass: 'default-class' }
const schemes = ['http', 'https'] as const
const listenRetryMs = 2_000
/** Distinguishes giving way from the user's own choice to have no default class. */
const replacedAnnotation = 'troupe.dev/default-replaced-by'

const secretKeysOf = ({ metadata, spec }: Ingress): string[] =>
  (spec?.tls ?? []).map(({ secretName }) => `${metadata.namespace}/${secretName}`)

function keepKeyPair(secret: Secret): void {
  secret.data = Object.fromEntries(Object.entries(secret.data ?? {}).filter(([name]) => name === 'tls.crt' || name === 'tls.key'))
  delete secret.metadata.annotations
}

export class IngressReconciler {
  readonly #kit: ControllerKit
  readonly #config: ListenConfig
  readonly #server: IngressServer
  readonly #network: NetworkClient | undefined
  readonly #ingresses: Informer<Ingress>
  readonly #classes: Informer<IngressClass>
  readonly #secrets: Informer<Secret>
  readonly #backends: Backends
  readonly #keyPairs = new WeakMap<Secret, KeyPair>()
  /** The messages last sent as events, by Ingress. */
  readonly #announced = new Map<string, Set<string>>()
  /** Ingresses whose status must be cleared if they move to another class. */
  readonly #addressed = new Set<string>()
  /** The Ingress versions that the table was built from. */
  #compiled = new WeakSet<Ingress>()
  #table: RoutingTable
  #isNetworkUp = false
  /** HTTP and HTTPS, while there is an Ingress to serve. */
  #listeners: readonly Listener[] = []

  constructor(kit: ControllerKit, config: ListenConfig, createServer: (router: Router) => IngressServer, network?: NetworkClient) {
    this.#network = network
    this.#kit = kit
    this.#config = config
    this.#ingresses = kit.watch(ingresses, { indexes: { secret: secretKeysOf } })
    this.#classes = kit.watch(ingressClasses)
    this.#secrets = kit.watch(secrets, { select: { fieldSelector: 'type!=helm.sh/release.v1' }, trim: keepKeyPair })
    this.#backends = new Backends(kit)
    this.#table = this.#compile([])
    this.#server = createServer({
      route: (request) => routeRequest(this.#table, this.#backends, this.#listeners[1]?.port ?? standardPorts.https, request),
      certificate: (name) => this.#table.certificate(name),
    })
    kit.context.signal.addEventListener('abort', () => this.#server.close(), { once: true })
    const watch = network?.watch(() => {
      this.#isNetworkUp = true
      kit.queue.add(keys.routes)
    })
    kit.context.signal.addEventListener('abort', () => watch?.cancel(), { once: true })
    enqueueKeys(kit, this.#ingresses, () => [keys.routes])
    enqueueKeys(kit, this.#backends.services, () => [keys.routes])
    enqueueKeys(kit, this.#classes, () => Object.values(keys))
    enqueueKeys(kit, this.#secrets, (secret) => (this.#ingresses.cache.byIndex('secret', keyOf(secret)).length > 0 ? [keys.routes] : []))
    this.#ingresses.addHandler({
      delete: (ingress) => {
        this.#announced.delete(keyOf(ingress))
        this.#addressed.delete(keyOf(ingress))
      },
    })
  }

  async reconcile(key: string, client: Client): Promise<ReconcileResult | undefined> {
    if (key === keys.routes) return this.#syncRoutes()
    await (key === keys.defaultClass ? this.#syncDefaultClass(client) : this.#syncIngress(key, client))
    return undefined
  }

  async #syncRoutes(): Promise<ReconcileResult> {
    const all = this.#ingresses.cache.list()
    const served = all.filter((ingress) => isServed(ingress, this.#classes.cache.list()))
    this.#table = this.#compile(served)
    if (served.length === 0) this.#server.close()
    this.#listeners = served.length === 0 ? [] : await this.#listen(served)
    const isPublished = await this.#publishToPods()
    this.#compiled = new WeakSet(all)
    for (const ingress of all) this.#kit.queue.add(keyOf(ingress))
    const failed = this.#listeners.find(({ error }) => error)
    this.#kit.context.problem('listen', failed?.notice?.message)
    return failed || !isPublished ? { requeueAfterMs: listenRetryMs } : {}
  }

  /** A failure does not hold up the host's traffic or the status. */
  async #publishToPods(): Promise<boolean> {
    const request = this.#isNetworkUp ? this.#network?.request('ingressPorts', { ports: portsForPods(this.#listeners) }) : undefined
    const problem = await request?.then(
      () => undefined,
      (error) => `Cannot open the ports for pods; retrying: ${messageOf(error)}`,
    )
    this.#kit.context.problem('pod-network', problem)
    return problem === undefined
  }

  #compile(served: readonly Ingress[]): RoutingTable {
    return new RoutingTable(served, {
      checkBackend: (backend) => void this.#backends.resolve(backend),
      keyPair: (namespace, name) => {
        try {
          return this.#keyPair(this.#secrets.cache.get(`${namespace}/${name}`))
        } catch (error) {
          throw new Error(`Cannot use TLS Secret "${name}": ${messageOf(error)}. Serving the default certificate`)
        }
      },
    })
  }

  #keyPair(secret: Secret | undefined): KeyPair {
    if (!secret) throw new Error('it does not exist')
    const { 'tls.crt': certificate, 'tls.key': key } = secret.data ?? {}
    if (!certificate || !key) throw new Error('it needs both tls.crt and tls.key')
    const pair = this.#keyPairs.get(secret) ?? { certificate: textOfBase64(certificate), key: textOfBase64(key) }
    this.#keyPairs.set(secret, pair)
    this.#server.checkKeyPair(pair)
    return pair
  }

  #listen(served: readonly Ingress[]): Promise<Listener[]> {
    const { ports, hasTraffic } = this.#config
    const previous = served.map(reportedPorts).find(({ length }) => length > 0)
    return Promise.all(
      schemes.map((scheme, i) => {
        if (!hasTraffic) return { port: ports[scheme] || standardPorts[scheme] }
        const open = this.#listeners[i]
        return open && !open.error ? open : openListener(this.#server, scheme, ports[scheme], previous?.[i]?.port)
      }),
    )
  }

  async #syncIngress(key: string, client: Client): Promise<void> {
    const ingress = this.#ingresses.cache.get(key)
    if (!ingress || !this.#compiled.has(ingress)) return
    const served = isServed(ingress, this.#classes.cache.list())
    const listeners = served && !this.#table.rejected.has(key) ? this.#listeners : []
    this.#announce(ingress, [...this.#classNotices(ingress), ...(this.#table.problems.get(key) ?? []), ...this.#listenerNotices(listeners)])
    if (served) this.#addressed.add(key)
    if (!this.#addressed.has(key)) return
    const written = await reportPorts(client, ingress, listeners, this.#network !== undefined)
    if (written) this.#kit.writes.wrote(key, this.#ingresses, written)
    if (!served) this.#addressed.delete(key)
  }

  #classNotices(ingress: Ingress): Notice[] {
    const name = classNameOf(ingress)
    if (name === undefined) return []
    const spec = this.#classes.cache.get(name)?.spec
    if (spec?.controller === controllerName && spec.parameters)
      return [{ type: 'Warning', reason: 'UnsupportedParameters', message: `The parameters of IngressClass "${name}" have no effect` }]
    const message = `IngressClass "${name}" does not exist. For Troupe to serve this Ingress, use the class "${className}", or create "${name}" with the controller ${controllerName}`
    return spec ? [] : [{ type: 'Warning', reason: 'IngressClassNotFound', message }]
  }

  #listenerNotices(listeners: readonly Listener[]): Notice[] {
    const notices = listeners.flatMap(({ notice }) => notice ?? [])
    const urls = listeners.flatMap(({ port, error }, i) => (error ? [] : [`${schemes[i]}://${listenAddress}:${port}`]))
    const message = this.#config.hasTraffic ? `Serving on ${urls.join(' and ')}` : 'Accepted. The sim runtime serves no traffic'
    return urls.length > 0 ? [...notices, { type: 'Normal', reason: 'Sync', message }] : notices
  }

  #announce(ingress: Ingress, notices: readonly Notice[]): void {
    const current = new Map(notices.map((notice) => [notice.message, notice]))
    for (const { type, reason, message } of current.values())
      if (!this.#announced.get(keyOf(ingress))?.has(message)) this.#kit.events.event(ingress, type, reason, message)
    this.#announced.set(keyOf(ingress), new Set(current.keys()))
  }

  /** The add-on's class stops being the default for as long as the user has another default. */
  async #syncDefaultClass(client: Client): Promise<void> {
    const own = this.#classes.cache.get(className)
    if (own?.spec?.controller !== controllerName) return
    const other = this.#classes.cache.list().find((one) => one !== own && isDefault(one))
    if (other ? !isDefault(own) : !own.metadata.annotations?.[replacedAnnotation]) return
    const annotations = { [defaultAnnotation]: String(!other), [replacedAnnotation]: other?.metadata.name ?? null }
    await client.patch(ingressClasses, className, 'merge', {
      metadata: { resourceVersion: own.metadata.resourceVersion, annotations },
    })
  }
}
