/**
 * Runs the informer that controllers use, and compares its cache, its index and its notifications with the commit log. It uses the informer
 * as they do: it widens an interest, waits for writes to be observed, and hands the watch over to a successor as a reset does.
 */
import { sleep } from '../../../../base/clock.js'
import type { Random } from '../../../../base/random.js'
import type { InterestTerm } from '../../../../kubernetes/api/meta/interest.js'
import type { KubeObject } from '../../../../kubernetes/api/meta/object.js'
import type { Client } from '../../../../kubernetes/client/client.js'
import type { ReadYourWrites } from '../../../../kubernetes/client/consistency.js'
import type { Informer } from '../../../../kubernetes/client/informer.js'
import type { KeptWatches } from '../../../../kubernetes/client/kept-watches.js'
import { type ApiObject, configMaps, keyOf, pods, type ResourceType } from '../../../../kubernetes/client/resources.js'
import type { CommitLogInvariant } from './invariants.js'
import type { Run } from './run.js'
import { describeView, differenceAt, drawView, type View } from './views.js'

const invariant: CommitLogInvariant = 'InformerMatchesStore'
const checkEveryMs = 250

/** Starts two informers. Returns a function that waits until they have caught up, and then stops them. */
export function startInformers(run: Run): () => Promise<unknown> {
  const random = run.sim.context.random.fork('informers')
  const resource = random.pick<ResourceType>(run.shape.slice?.controllers.length ? [pods] : [pods, configMaps])
  const whole: View = { resource, select: {}, matches: () => true }
  const finishers = [follow(run, whole, random.chance(0.6)), follow(run, drawView(run.log, random), false)]
  return () => Promise.all(finishers.map((finish) => finish()))
}

function follow(run: Run, view: View, hasInterest: boolean): () => Promise<void> {
  const { context } = run.sim
  const random = context.random.fork(`informer/${describeView(view)}/${hasInterest}`)
  // A late list has to make up for the changes since the watch ended.
  const client: Client = {
    ...run.sim.client,
    list: (resource, options) => sleep(context.clock, random.pick([0, 400, 1_200])).then(() => run.sim.client.list(resource, options)),
  }
  // A successor would take the objects from before a restore for a new list.
  const watches = run.shape.rewind !== 'restore' && random.chance(0.5) ? new run.components.KeptWatches(context, client) : undefined
  const start = (): CheckedInformer => new CheckedInformer(run, view, { client, random, hasInterest, watches })
  let current = start()
  let isEnding = false
  const handOver = async (): Promise<void> => {
    watches?.detachAll()
    current.stop()
    await sleep(context.clock, random.pick([0, 20, 400]))
    current = start()
    await sleep(context.clock, 0)
    if (!current.informer.hasSynced()) current.report("has not got its predecessor's objects")
    watches?.closeUnused()
  }
  const checking = (async () => {
    while (!isEnding) {
      await sleep(context.clock, checkEveryMs)
      current.check()
      if (watches && current.informer.hasSynced() && random.chance(0.05)) await handOver()
    }
  })()
  checking.catch((error: unknown) => context.crash(error))
  return async () => {
    isEnding = true
    await checking
    await current.finish()
  }
}

function isIncluded({ metadata }: ApiObject, { namespace, controller, labels = {} }: InterestTerm): boolean {
  const kind = metadata.ownerReferences?.find((owner) => owner.controller)?.kind ?? ''
  const hasLabels = Object.entries(labels).every(([key, value]) => metadata.labels?.[key] === value)
  return hasLabels && (namespace ?? metadata.namespace) === metadata.namespace && (controller ?? kind) === kind
}

/** The parity of the resourceVersion, so that about half of the updates move an object to the other bucket of the index. */
const bucketOf = ({ metadata }: ApiObject): string => String(Number(metadata.resourceVersion) % 2)

class CheckedInformer {
  readonly informer: Informer<ApiObject>
  readonly #run: Run
  readonly #view: View
  readonly #random: Random
  readonly #stopped = new AbortController()
  /** The objects according to the calls that the handler has received. */
  readonly #notified = new Map<string, ApiObject>()
  /** The terms whose objects the informer has promised, if it has an interest. */
  readonly #covered: InterestTerm[] | undefined
  #uncovered = 0
  readonly #writes: ReadYourWrites
  /** For each recorded write that is not fresh yet: whether the cache has observed it, or undefined if that is open. */
  readonly #awaited = new Map<string, () => boolean | undefined>()
  #restores: number
  /** A list that began before the store's latest restore may have changes that the restore has discarded, so it is not checked. */
  #listsBeforeRestore = 0

  constructor(run: Run, view: View, how: { client: Client; random: Random; hasInterest: boolean; watches: KeptWatches | undefined }) {
    const { context } = run.sim
    const { client, watches, hasInterest } = how
    this.#run = run
    this.#random = how.random
    this.#restores = run.log.restores
    this.#covered = hasInterest ? [] : undefined
    this.#view = { ...view, matches: (one) => view.matches(one) && this.#covered?.some((term) => isIncluded(one, term)) !== false }
    this.#writes = run.components.createReadYourWrites()
    this.informer = run.components.createInformer(watches ? { ...context, watches } : context, client, view.resource, {
      select: view.select,
      signal: this.#stopped.signal,
      indexes: { bucket: (object: ApiObject) => [bucketOf(object)] },
      ...(hasInterest && { interest: () => [] }),
    })
    this.informer.addHandler({
      add: (object) => this.#notify('add', object, undefined),
      update: (old, object) => this.#notify('update', object, old),
      delete: (object) => this.#notify('delete', object, object),
    })
    context.spawn('informer', () => this.informer.run())
  }

  report(message: string): void {
    this.#run.fail({ invariant, objects: [describeView(this.#view)], message })
  }

  stop(): void {
    this.#stopped.abort()
  }

  check(): void {
    const { log } = this.#run
    const { resourceVersion, listSeen, listsAsked } = this.informer.progress()
    if (log.restores !== this.#restores) {
      this.#restores = log.restores
      this.#listsBeforeRestore = listsAsked
      this.#awaited.clear()
    }
    if (listSeen <= this.#listsBeforeRestore) return
    const problem = this.#problemAt(Number(resourceVersion))
    if (problem) this.report(problem)
    this.#recordWrite()
    this.#checkWrites()
    if (this.#random.chance(0.15)) this.#widen()
  }

  async finish(): Promise<void> {
    const { sim, log } = this.#run
    this.#recordUnknownWrite()
    await sim.until(`the informer of ${describeView(this.#view)} has caught up`, async () => {
      this.#checkWrites()
      const isWaiting = this.#awaited.has('an unknown write') || this.#uncovered > 0
      const problem = isWaiting ? 'it has not listed again' : this.#problemAt(log.revision)
      if (problem) throw new Error(problem)
      return true
    })
    this.stop()
  }

  #notify(what: string, object: ApiObject, old: ApiObject | undefined): void {
    const known = this.#notified.get(keyOf(object))
    const fits =
      known?.metadata.uid === old?.metadata.uid && (what !== 'update' || (known === old && old?.metadata.uid === object.metadata.uid))
    if (!fits) this.report(`the handler's ${what} of ${keyOf(object)} does not follow from its earlier calls`)
    if (what === 'delete' || this.informer.excludes(object)) this.#notified.delete(keyOf(object))
    else this.#notified.set(keyOf(object), object)
  }

  #problemAt(revision: number): string | undefined {
    const { cache } = this.informer
    const indexed = ['0', '1'].flatMap((bucket) => cache.byIndex('bucket', bucket))
    return Object.entries({ cache: cache.list(), handler: [...this.#notified.values()], index: indexed }).flatMap(([name, all]) => {
      const objects = this.#covered ? all.filter((one) => this.#view.matches(one as KubeObject)) : all
      return differenceAt(this.#run.log, this.#view, revision, objects)?.replace(/^/, `the ${name} `) ?? []
    })[0]
  }

  #widen(): void {
    const latest = this.#run.log.changesOf(this.#view.resource.kind, 0).at(-1)?.object.metadata
    if (!this.#covered || !latest) return
    const { namespace, labels = {} } = latest
    const label = Object.fromEntries(this.#random.shuffle(Object.entries(labels)).slice(0, 1))
    const term = this.#random.pick([{ namespace, labels: label }, { labels: label }, { namespace, controller: '' }])
    this.#uncovered++
    void Promise.resolve(this.informer.cover(term)).then(() => {
      this.#uncovered--
      this.#covered?.push(term)
    })
  }

  /** Records the store's latest change, a deletion of a cached object, or a write without a response, as if it had made them. */
  #recordWrite(): void {
    const { informer } = this
    const position = (): number => Number(informer.progress().resourceVersion)
    const latest = this.#run.log.changesOf(this.#view.resource.kind, position()).at(-1)
    if (latest && latest.type !== 'DELETED') {
      const { object, revision } = latest
      const mayHaveLeft = (): boolean => this.#covered !== undefined && !this.#view.matches(object) && !informer.cache.get(keyOf(object))
      this.#writes.wrote(`the write at ${revision}`, informer, object)
      this.#awaited.set(`the write at ${revision}`, () => position() >= revision || (mayHaveLeft() ? undefined : false))
    }
    const [cached] = this.#random.shuffle(informer.cache.list())
    if (cached && this.#random.chance(0.2)) {
      const { uid } = cached.metadata
      const stays = ({ metadata }: ApiObject): boolean => metadata.uid === uid && !metadata.deletionTimestamp
      this.#writes.deleted(`the deletion of ${uid}`, informer, cached)
      this.#awaited.set(`the deletion of ${uid}`, () => !informer.cache.list().some(stays))
    }
    if (this.#random.chance(0.06)) this.#recordUnknownWrite()
  }

  #recordUnknownWrite(): void {
    const { listsAsked } = this.informer.progress()
    this.#writes.unknown('an unknown write', this.informer)
    this.#awaited.set('an unknown write', () => this.informer.progress().listSeen > listsAsked)
  }

  #checkWrites(): void {
    for (const [key, isObserved] of this.#awaited) {
      const isFresh = this.#writes.fresh(key)
      if (isFresh !== (isObserved() ?? isFresh)) this.report(`${key} counts as ${isFresh ? 'observed too early' : 'not observed'}`)
      if (isFresh) this.#awaited.delete(key)
    }
  }
}
