/** An API client for scenario tasks. Every request is retried, because faults can lose it or its response. */
import { sleep } from '../../../../base/clock.js'
import type { DeleteOptions } from '../../../../kubernetes/client/client.js'
import type { ApiObject, ResourceType } from '../../../../kubernetes/client/resources.js'
import { isAlreadyExists, isNotFound } from '../../../../kubernetes/client/status-error.js'
import type { ScenarioContext } from '../../scenario-context.js'

export const namespace = 'default'
const retryMsMax = 1000

/** A name, or namespace/name outside the default namespace. */
type Key = string

function locate({ namespaced }: ResourceType, key: Key): { name: string; namespace?: string } {
  const [name = '', where = namespace] = key.split('/').reverse()
  return namespaced ? { name, namespace: where } : { name }
}

export class User {
  readonly sim: ScenarioContext
  /** A task that depends on stored timestamps waits for this. It resolves at once if the plan has no clock fault. */
  readonly clockFaultsEnded: Promise<void>

  constructor(sim: ScenarioContext, clockFaultsEnded: Promise<void>) {
    this.sim = sim
    this.clockFaultsEnded = clockFaultsEnded
  }

  /** Sleeps for a random time up to `msMax`. */
  pause(msMax: number): Promise<void> {
    const { clock, random } = this.sim.context
    return sleep(clock, random.between(0, msMax))
  }

  /** Repeats `attempt` until its result is truthy. It polls slowly, because dozens of tasks wait at once. */
  retry(what: string, attempt: () => Promise<unknown>): Promise<void> {
    let attempts = 0
    return this.sim.until(what, async () => {
      if (attempts++ > 0) await this.pause(retryMsMax)
      return Boolean(await attempt())
    })
  }

  create(resource: ResourceType, key: Key, fields: object = {}, metadata: object = {}): Promise<void> {
    const { group, version, kind } = resource
    const object = {
      apiVersion: group ? `${group}/${version}` : version,
      kind,
      metadata: { ...locate(resource, key), ...metadata },
      ...fields,
    }
    return this.retry(`create ${kind} ${key}`, () => this.sim.client.create(resource, object).catch(accept(isAlreadyExists)))
  }

  patch(resource: ResourceType, key: Key, patch: object, options: { readonly subresource?: string } = {}): Promise<void> {
    const { name, ...scope } = locate(resource, key)
    return this.retry(`patch ${resource.kind} ${key}`, () =>
      this.sim.client.patch(resource, name, 'merge', patch, { ...scope, ...options }),
    )
  }

  delete(resource: ResourceType, key: Key, options: Pick<DeleteOptions, 'propagationPolicy' | 'gracePeriodSeconds'> = {}): Promise<void> {
    const { name, ...scope } = locate(resource, key)
    return this.retry(`delete ${resource.kind} ${key}`, () =>
      this.sim.client.delete(resource, name, { ...scope, ...options }).then(() => true, accept(isNotFound)),
    )
  }

  /** Removes the finalizers of an object that is being deleted. */
  release(resource: ResourceType, key: Key): Promise<void> {
    const { name, ...scope } = locate(resource, key)
    return this.retry(`release ${resource.kind} ${key}`, () =>
      this.sim.client.patch(resource, name, 'merge', { metadata: { finalizers: null } }, scope).catch(accept(isNotFound)),
    )
  }

  expect<T extends ApiObject>(resource: ResourceType<T>, key: Key, what: string, check: (object: T) => unknown = Boolean): Promise<void> {
    const { name, ...scope } = locate(resource, key)
    return this.retry(`${resource.kind} ${key} ${what}`, async () => check(await this.sim.client.get(resource, name, scope)))
  }

  expectList<T extends ApiObject>(
    resource: ResourceType<T>,
    labelSelector: string,
    what: string,
    check: (items: readonly T[]) => unknown,
  ): Promise<void> {
    return this.retry(`${resource.resource} ${labelSelector}: ${what}`, async () =>
      check((await this.sim.client.list(resource, { labelSelector })).items),
    )
  }

  expectGone(resource: ResourceType, key: Key): Promise<void> {
    const { name, ...scope } = locate(resource, key)
    return this.retry(`${resource.kind} ${key} is deleted`, () =>
      this.sim.client.get(resource, name, scope).then(() => false, accept(isNotFound)),
    )
  }
}

function accept(isExpected: (error: unknown) => boolean): (error: unknown) => true {
  return (error) => {
    if (isExpected(error)) return true
    throw error
  }
}

/** The labels and spec of a pod that runs until it is deleted. */
export function template(app: string, spec: object = {}): { metadata: object; spec: object } {
  const containers = [{ name: 'main', image: 'busybox:1', command: ['sleep', 'infinity'] }]
  return { metadata: { labels: { app } }, spec: { containers, terminationGracePeriodSeconds: 1, ...spec } }
}

/** A time long before every simulation starts. */
export const longAgo = '2025-06-01T00:00:00Z'
