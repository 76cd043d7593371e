/** Caches the pods, Services and NetworkPolicies of a LinkView, so that they are read only once for all links. */
import { getOwn } from '../../../../base/records.js'
import { type Labels, labelsQuery, matchesLabels } from '../../../api/meta/labels.js'
import type { ApiObject } from '../../../api/meta/object.js'
import type { Service } from '../../../api/types/core-v1.js'
import type { NetworkPolicy } from '../../../api/types/networking-v1.js'
import type { ObjectName } from '../../explanation.js'
import type { LinkView, Resolution, Type } from '../link.js'
import { type PodGroup, podGroupsIn } from './pod-groups.js'

export const serviceType: Type = { group: '', kind: 'Service' }
export const policyType: Type = { group: 'networking.k8s.io', kind: 'NetworkPolicy' }
export const namespaceNameLabel = 'kubernetes.io/metadata.name'

/**
 * What is wrong with a link. The effect is `blocks` only if the request cannot succeed and there is evidence that it is meant to. Anything
 * less certain is a `note`.
 */
export type Problem = Required<Pick<Resolution, 'problem' | 'effect' | 'reason'>> & Pick<Resolution, 'nearest' | 'fault'>

export const blocksIf = (isCertain: boolean): Problem['effect'] => (isCertain ? 'blocks' : 'note')

export const resolution = (value: string, wanted: ObjectName, targets: readonly ObjectName[], problem?: Problem): Resolution => ({
  value,
  wanted,
  targets,
  state: problem ? 'broken' : 'ok',
  ...problem,
})

export const isSame = (a: ObjectName, b: ObjectName): boolean =>
  a.group === b.group && a.kind === b.kind && a.namespace === b.namespace && a.name === b.name

export const hasSelector = ({ spec }: Service): boolean => spec?.type !== 'ExternalName' && Object.keys(spec?.selector ?? {}).length > 0

export const selects = (service: Service, { pod }: PodGroup): boolean =>
  hasSelector(service) &&
  service.metadata.namespace === pod.metadata.namespace &&
  matchesLabels(labelsQuery(service.spec?.selector ?? {}), pod.metadata.labels)

export class Network {
  static readonly #ofViews = new WeakMap<LinkView['list'], Network>()
  readonly view: LinkView
  readonly isPartial: boolean
  readonly #cache = new Map<string, Promise<unknown>>()

  /** Returns the view's Network. Shallow copies of a view share it. Its cache never expires, so newer state needs a new view. */
  static of(view: LinkView): Network {
    const known = Network.#ofViews.get(view.list)
    const network = known?.view.get === view.get && known.view.isPartial === view.isPartial ? known : new Network(view)
    Network.#ofViews.set(view.list, network)
    return network
  }

  private constructor(view: LinkView) {
    this.view = view
    this.isPartial = view.isPartial === true
  }

  cached<T>(key: string, compute: () => Promise<T>): Promise<T> {
    if (!this.#cache.has(key)) this.#cache.set(key, compute())
    return this.#cache.get(key) as Promise<T>
  }

  /** Returns the namespace's pods, grouped by workload, or undefined if the user may not list pods. */
  groups(namespace: string, purpose?: 'hint'): Promise<readonly PodGroup[] | undefined> {
    return this.cached(`groups ${namespace} ${purpose}`, () => podGroupsIn(this.view, namespace, purpose))
  }

  services(namespace: string): Promise<readonly Service[] | undefined> {
    return this.cached(`services ${namespace}`, () => this.view.list<Service>(serviceType, namespace, 'hint'))
  }

  policies(namespace: string): Promise<readonly NetworkPolicy[] | undefined> {
    return this.cached(`policies ${namespace}`, () => this.view.list<NetworkPolicy>(policyType, namespace))
  }

  async service(namespace: string, name: string): Promise<Service | undefined> {
    return (await this.services(namespace))?.find(({ metadata }) => metadata.name === name)
  }

  /**
   * Returns the pod groups that the Service selects. In a live cluster, the templates of workloads without pods count only if the Service
   * selects no existing pod.
   */
  async backends(service: Service): Promise<PodGroup[]> {
    const groups = hasSelector(service) ? await this.groups(service.metadata.namespace ?? '') : []
    const selected = groups?.filter((group) => selects(service, group)) ?? []
    const present = selected.filter(({ running }) => running.length > 0)
    return present.length > 0 && !this.isPartial ? present : selected
  }

  async servicesOf(group: PodGroup): Promise<Service[]> {
    return (await this.services(group.object.namespace))?.filter((service) => selects(service, group)) ?? []
  }

  /** The labels of each Namespace that is known, by its name. */
  namespaces(): Promise<ReadonlyMap<string, Labels>> {
    return this.cached('namespaces', async () => {
      const all = (await this.view.list<ApiObject>({ group: '', kind: 'Namespace' }, '', 'hint')) ?? []
      return new Map(all.map(({ metadata: { name, labels } }) => [name, { ...labels, [namespaceNameLabel]: name }]))
    })
  }
}

/** Whether a webhook may add containers, and so ports, to the pods of a template. */
export const asksForInjection = ({ pod: { metadata } }: PodGroup): boolean =>
  [metadata.annotations, metadata.labels].some((map) =>
    Object.keys(map ?? {}).some((key) => /inject|sidecar/.test(key) && !/^(false|disabled)$/.test(getOwn(map, key) ?? '')),
  )
