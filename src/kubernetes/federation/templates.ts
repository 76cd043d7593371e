/** Watches the kinds that policies select or Works contain, and finds templates by the key of their binding. */

import { defined } from '../../base/assert.js'
import { discover } from '../client/discovery.js'
import { createInformer, type Informer } from '../client/informer.js'
import { customResourceDefinitions, type ResourceType, resourceType } from '../client/resources.js'
import type { ControllerKit } from '../controllers/framework/controller.js'
import { isLocal } from './interpreter.js'
import { isBuiltinGroup } from './names.js'
import { ignoreNotFound, isMissing, onAnyChange } from './objects.js'
import type { Manifest, Work } from './resources.js'
import { bindingKeyOf, manifestOf, resourceOf } from './work-keys.js'

type Kind = Pick<Manifest, 'apiVersion' | 'kind'>
interface ResourceList {
  readonly resources?: readonly { name: string; kind: string; namespaced: boolean; verbs: string[] }[]
}

export const kindKeyOf = ({ apiVersion, kind }: Kind): string => `${kind} in ${apiVersion}`

export class Templates {
  readonly #kit: ControllerKit
  readonly #watches = new Map<string, { readonly informer: Informer<Manifest>; readonly stop: AbortController }>()

  constructor(kit: ControllerKit) {
    this.#kit = kit
  }

  /** Watches exactly these kinds. Returns why some cannot be watched, by kindKeyOf(). */
  async watch(kinds: readonly Kind[]): Promise<Map<string, string>> {
    const wanted = new Map(kinds.map((kind) => [kindKeyOf(kind), kind]))
    for (const [key, { stop }] of this.#watches) {
      if (wanted.has(key)) continue
      stop.abort()
      this.#watches.delete(key)
    }
    const problems = new Map<string, string>()
    for (const [key, kind] of wanted)
      if (!this.#watches.has(key))
        await this.#start(kind).catch((error: Error) => problems.set(key, `Cannot propagate ${key}: ${error.message}`))
    return problems
  }

  /** One template, in each version that is watched. */
  get(bindingKey: string): Manifest[] {
    return this.#byIndex('binding', bindingKey).filter((one) => !one.metadata.deletionTimestamp && !isLocal(one))
  }

  inNamespace(namespace: string): Manifest[] {
    return this.#byIndex('namespace', namespace)
  }

  resourceOf(template: Manifest): ResourceType<Manifest> {
    return defined(this.#watches.get(kindKeyOf(template)), 'a cached template has a watch').informer.resource
  }

  /** Reads from the API server, because a cache may not be filled yet, and a wrong result deletes objects in every member. */
  async isDeleted(work: Work): Promise<boolean> {
    const { client } = this.#kit
    const resource = resourceOf(work)
    const { name, namespace = '' } = manifestOf(work).metadata
    const template = await client.get(resource, name, { namespace }).catch(async (error: unknown) => {
      if (!isMissing(error)) throw error
      if (error.status.details?.name === name) return undefined
      // Only this version of the kind may be gone.
      const { resources, failures } = await discover(client)
      if (failures.some(({ groupVersion }) => groupVersion.startsWith(`${resource.group}/`))) throw error
      const served = resources.find(({ group, kind }) => group === resource.group && kind === resource.kind)
      if (served) return client.get(served, name, { namespace }).catch(ignoreNotFound)
      // An API that is turned off still has its objects. Only a deleted CRD takes them along.
      if (isBuiltinGroup(resource.group)) throw error
      if (await client.get(customResourceDefinitions, `${resource.resource}.${resource.group}`).catch(ignoreNotFound)) throw error
      return undefined
    })
    return template?.metadata.uid !== work.spec.template.uid || template.metadata.deletionTimestamp !== undefined
  }

  #byIndex(index: string, value: string): Manifest[] {
    return [...this.#watches.values()].flatMap(({ informer }) => informer.cache.byIndex(index, value))
  }

  async #start({ apiVersion, kind }: Kind): Promise<void> {
    const { client, context, queue } = this.#kit
    const path = `/${apiVersion.includes('/') ? 'apis' : 'api'}/${apiVersion}`
    const list = (await client.raw({ method: 'GET', path }).catch(ignoreNotFound)) as ResourceList | undefined
    const found = list?.resources?.find((one) => one.kind === kind && one.verbs.includes('watch'))
    if (!found?.namespaced) throw new Error(found ? 'it is not namespaced' : 'the hub does not serve it')
    const stop = new AbortController()
    const informer = createInformer(context, client, resourceType<Manifest>(apiVersion, found.name, kind), {
      signal: stop.signal,
      indexes: { binding: (one) => [bindingKeyOf(one)], namespace: ({ metadata }) => [metadata.namespace ?? ''] },
    })
    informer.addHandler(onAnyChange((template) => queue.add(bindingKeyOf(template))))
    this.#watches.set(kindKeyOf({ apiVersion, kind }), { informer, stop })
    context.spawn(`watch ${found.name}`, () => informer.run())
  }
}
