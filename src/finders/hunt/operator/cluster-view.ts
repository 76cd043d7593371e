/** The addresses and DNS names of a cluster with simulated pods, as a command's own network needs them. */

import type { ClusterSettings } from '../../../cluster/config/options.js'
import type { Service } from '../../../kubernetes/api/types/core-v1.js'
import type { EndpointSlice } from '../../../kubernetes/api/types/discovery-v1.js'
import { type DnsResponse, emptyResponse, type Question } from '../../../kubernetes/node/dns/message.js'
import { serviceNameLabel, type ZoneSource } from '../../../kubernetes/node/dns/targets.js'
import { lookUp } from '../../../kubernetes/node/dns/zone.js'
import type { Dated } from '../cut-off.js'
import type { Observer } from '../observer.js'

const simulatedPodRange = '10.244.0.0/16'

export class ClusterView {
  /** The IPv4 ranges of pods, nodes and Services. */
  readonly ranges: readonly string[]
  readonly searches: readonly string[]
  readonly zone: ZoneSource
  /** The latest lookup of each name at which nothing answers. Not every operator logs the address that it failed to reach. */
  readonly unansweredNames = new Map<string, Dated>()
  readonly #observer: Observer
  readonly #domain: string
  readonly #namespace: string
  #catchingUp: Promise<unknown> | undefined

  /** `namespace` is the operator's. */
  constructor(observer: Observer, { serviceCidr, nodes, components }: ClusterSettings, namespace: string) {
    this.#observer = observer
    this.#namespace = namespace
    this.#domain = (components?.kubelet.clusterDomain ?? 'cluster.local').replace(/\.$/, '')
    this.searches = [`${namespace}.svc.`, 'svc.', ''].map((prefix) => prefix + this.#domain)
    const ofPods = [
      simulatedPodRange,
      ...(components?.podRanges?.clusterCidr?.split(',') ?? []),
      ...nodes.flatMap(({ podCidr, ip }) => [podCidr, `${ip}/32`]),
    ]
    this.ranges = [...new Set([serviceCidr, ...ofPods])].filter((range) => range.includes('.'))
    const services = (): Service[] => this.list('v1', 'Service')
    const slices = (): EndpointSlice[] => this.list('discovery.k8s.io/v1', 'EndpointSlice')
    this.zone = {
      hasNamespace: (name) => observer.objects().some(({ kind, metadata }) => kind === 'Namespace' && metadata.name === name),
      service: (home, name) => services().find(({ metadata }) => metadata.namespace === home && metadata.name === name),
      slices: (home, name) =>
        slices().filter(({ metadata }) => metadata.namespace === home && metadata.labels?.[serviceNameLabel] === name),
      servicesAt: (address) => services().filter(({ spec }) => spec?.clusterIP === address),
      slicesAt: (address) => slices().filter(({ endpoints }) => endpoints?.some(({ addresses }) => addresses.includes(address))),
    }
  }

  /** It changes with the objects. */
  get version(): unknown {
    return this.#observer.events.at(-1) ?? this.#observer.events
  }

  list<T>(apiVersion: string, kind: string): T[] {
    return this.#observer.objects().filter((one) => one.kind === kind && one.apiVersion === apiVersion) as T[]
  }

  noteUnanswered(name: string): void {
    this.unansweredNames.set(name, { text: name, revision: this.#observer.revision })
  }

  /** A client sends many queries at once, which share one read of the store. */
  catchUp(): Promise<unknown> {
    this.#catchingUp ??= this.#observer.catchUp().finally(() => (this.#catchingUp = undefined))
    return this.#catchingUp
  }

  /** Undefined for a name outside the cluster. A short name arrives as it is when no search domain has matched. */
  lookUp(question: Question): DnsResponse | undefined {
    const last = question.name.toLowerCase().split('.').at(-1) ?? ''
    const isShort = last === 'svc' || this.zone.hasNamespace(last) || this.zone.service(this.#namespace, last)
    return lookUp(this.#domain, this.zone, question) ?? (isShort ? emptyResponse('NXDOMAIN') : undefined)
  }
}
