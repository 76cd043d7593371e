/**
 * Tests the guarantee of Informer.cover() against a plain model, under any order of added and removed terms, writes, slow and failing
 * lists, broken watches, 410s and resets. TROUPE_SEED and TROUPE_RUNS choose the sequences.
 */
import { deepStrictEqual, ok } from 'node:assert'
import fc from 'fast-check'
import t from 'tap'
import { sleep } from '../../../src/base/clock.js'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { createTimeline, type Timeline } from '../../../src/cluster/sim/timeline.js'
import type { InterestTerm } from '../../../src/kubernetes/api/meta/interest.js'
import { createInformer, type Informer, type InformerContext } from '../../../src/kubernetes/client/informer.js'
import { KeptWatches } from '../../../src/kubernetes/client/kept-watches.js'
import { type ApiObject, configMaps, keyOf } from '../../../src/kubernetes/client/resources.js'
import { nullHost } from '../../support/null-host.js'
import { expired, ModelServer, matches } from './model-server.js'

const sampling = { seed: Number(process.env['TROUPE_SEED'] ?? 1), numRuns: Number(process.env['TROUPE_RUNS'] ?? 1_000) }

/** The objects of a term, in a form that can be compared. */
function versionsIn(term: InterestTerm, objects: Iterable<ApiObject>): string[] {
  const included = [...objects].filter((object) => matches(term, object))
  return included.map((object) => `${keyOf(object)}@${object.metadata.resourceVersion}`).sort()
}

/** One life of a controller, between two resets. It has an informer, and records what that has promised and reported. */
class Reader {
  readonly informer: Informer<ApiObject>
  readonly stop = new AbortController()
  /** The terms for which cover() has resolved. */
  readonly covered = new Set<InterestTerm>()
  /** The objects as the handlers last saw them. */
  readonly reported = new Map<string, ApiObject>()
  waiting = 0
  #position = 0
  readonly #server: ModelServer

  constructor(context: InformerContext, server: ModelServer, wanted: () => InterestTerm[]) {
    this.#server = server
    this.informer = createInformer(context, server.client, configMaps, { interest: wanted, signal: this.stop.signal })
    this.informer.addHandler({
      add: (object) => this.reported.set(keyOf(object), object),
      update: (_old, object) => {
        // An object that leaves the interest gets a last update, and no delete.
        if (this.informer.excludes(object)) this.reported.delete(keyOf(object))
        else this.reported.set(keyOf(object), object)
      },
      delete: (object) => this.reported.delete(keyOf(object)),
    })
    context.spawn('informer', () => this.informer.run())
  }

  async cover(term: InterestTerm): Promise<void> {
    this.waiting++
    await this.informer.synced()
    await this.informer.cover(term)
    this.waiting--
    this.covered.add(term)
    if (!this.stop.signal.aborted) this.check()
  }

  /** Throws unless the guarantee holds now. */
  check(): void {
    const position = Number(this.informer.progress().resourceVersion)
    ok(position >= this.#position, `the cache went back from ${this.#position} to ${position}`)
    this.#position = position
    for (const term of this.covered) {
      const expected = versionsIn(term, this.#server.objectsAt(position))
      deepStrictEqual(versionsIn(term, this.informer.cache.list()), expected, `the cache, for ${JSON.stringify(term)}`)
      deepStrictEqual(versionsIn(term, this.reported.values()), expected, `the handlers, for ${JSON.stringify(term)}`)
    }
  }

  /** Whether no caller waits, and the cache has the latest objects of each covered term. */
  get isCurrent(): boolean {
    const latest = this.#server.objectsAt(this.#server.revision)
    const isCurrent = (term: InterestTerm): boolean =>
      versionsIn(term, this.informer.cache.list()).join() === versionsIn(term, latest).join()
    return this.waiting === 0 && [...this.covered].every(isCurrent)
  }
}

/** A server, and a controller whose owners each want one term. */
class World {
  readonly timeline: Timeline = createTimeline({ seed: 1, turn: nextTurn })
  readonly server: ModelServer
  readonly owners = new Map<string, InterestTerm>()
  reader: Reader
  readonly #context: InformerContext
  readonly #watches: KeptWatches
  readonly #errors: unknown[] = []

  constructor(isFiltering: boolean) {
    const { clock, random } = this.timeline
    const spawn = (_name: string, task: () => Promise<void>): void => this.#spawn(task())
    const actor = { ...nullHost(clock), clock, random, spawn, log: { debug() {} }, signal: new AbortController().signal }
    this.server = new ModelServer(clock, isFiltering)
    this.#watches = new KeptWatches(actor, this.server.client)
    this.#context = { ...actor, watches: this.#watches }
    this.reader = this.#startReader()
  }

  /** Asks for a term, as a reconcile does. It may have read an owner that has changed or gone since. */
  ask(term: InterestTerm): void {
    this.#spawn(this.reader.cover(term))
  }

  setOwner(name: string, term: InterestTerm): void {
    this.owners.set(name, term)
    this.ask(term)
  }

  /** Starts the controller again on the same watch, as component.ts does. */
  async reset(heldMs: number): Promise<void> {
    this.#watches.detachAll()
    this.reader.stop.abort()
    await this.pass(heldMs)
    this.reader = this.#startReader()
    for (const term of this.owners.values()) this.ask(term)
  }

  async pass(ms: number): Promise<void> {
    let isOver = false
    this.#spawn(sleep(this.timeline.clock, ms).then(() => (isOver = true)))
    await this.until(() => isOver)
  }

  /** Runs until `isDone` holds, and checks the guarantee after every event. */
  async until(isDone: () => boolean): Promise<void> {
    const isOver = (): boolean => {
      try {
        if (!this.reader.stop.signal.aborted) this.reader.check()
      } catch (error) {
        this.#errors.push(error)
      }
      return this.#errors.length > 0 || isDone()
    }
    const isInTime = await this.timeline.run(isOver, { virtualMs: 300_000 })
    if (this.#errors.length > 0) throw this.#errors[0]
    ok(isInTime, 'the informer makes no progress')
  }

  #startReader(): Reader {
    return new Reader(this.#context, this.server, () => [...this.owners.values()])
  }

  #spawn(task: Promise<unknown>): void {
    task.catch((error: unknown) => this.#errors.push(error))
  }
}

const namespaces = fc.constantFrom('a', 'b')
const apps = fc.constantFrom('web', 'db', 'cache').map((app) => ({ app }))
const owners = fc.constantFrom('first', 'second', 'third')
const delays = fc.constantFrom(0, 1, 10, 50)
const terms = fc.oneof(
  { weight: 8, arbitrary: fc.record({ namespace: namespaces, labels: apps }) },
  { weight: 1, arbitrary: fc.record({ namespace: namespaces }) },
)

/** Each kind of step has its weight, its arguments and its effect. */
const kinds: Record<string, [number, fc.Arbitrary<unknown>[], (world: World, ...values: never[]) => unknown]> = {
  setOwner: [6, [owners, terms], (world, name, term) => world.setOwner(name, term)],
  removeOwner: [3, [owners], (world, name) => world.owners.delete(name)],
  ask: [2, [terms], (world, term) => world.ask(term)],
  exceedLengthLimit: [1, [], (world) => world.owners.set('first', { namespace: 'a', labels: { long: 'x'.repeat(9_000) } })],
  write: [
    12,
    [namespaces, fc.constantFrom('x', 'y', 'z'), fc.option(apps, { nil: undefined })],
    ({ server }, ...all) => server.write(...all),
  ],
  delayLists: [2, [delays], ({ server }, ms) => (server.listDelayMs = ms)],
  delayEvents: [2, [delays], ({ server }, ms) => (server.eventDelayMs = ms)],
  failList: [1, [], ({ server }) => server.listErrors.push(new Error('no response'))],
  expireList: [1, [], ({ server }) => server.listErrors.push(expired())],
  breakWatches: [2, [], ({ server }) => server.breakWatches()],
  compact: [2, [], ({ server }) => server.compact()],
  refresh: [1, [], ({ reader }) => reader.informer.refresh()],
  reset: [1, [delays], (world, heldMs) => world.reset(heldMs)],
  pass: [12, [delays], (world, ms) => world.pass(ms)],
}
const steps = fc.oneof(
  ...Object.entries(kinds).map(([name, [weight, values]]) => ({ weight, arbitrary: fc.tuple(fc.constant(name), ...values) })),
)

t.test('the cache and the handlers have the objects of every covered term', async (t) => {
  const property = fc.asyncProperty(fc.boolean(), fc.array(steps, { maxLength: 60, size: 'max' }), async (isFiltering, sequence) => {
    const world = new World(isFiltering)
    for (const [name, ...values] of sequence) {
      const [, , effect] = kinds[name]
      await effect(world, ...values)
    }
    await world.until(() => world.reader.isCurrent)
  })
  await t.resolves(fc.assert(property, { ...sampling, includeErrorInReport: true }))
})

t.test('the number of lists stops growing with the number of owners', async (t) => {
  for (const namespaceCount of [1, 20, 1_000]) {
    const world = new World(true)
    for (let i = 0; i < 1_000; i++) {
      const term = { namespace: `n${i % namespaceCount}`, labels: { app: `app-${i}` } }
      world.setOwner(`owner-${i}`, term)
      await world.until(() => world.reader.isCurrent)
      // Checking all terms after each event would be slow.
      world.reader.covered.clear()
    }
    t.ok(world.server.lists < 200, `${world.server.lists} lists for 1,000 owners in ${namespaceCount} namespaces`)
  }
})

t.test('a term is listed once, however many resets follow', async (t) => {
  const world = new World(true)
  await world.until(() => world.reader.informer.hasSynced())
  for (let i = 0; i < 100; i++) {
    world.setOwner('first', { namespace: 'a', labels: { app: `app-${i % 3}` } })
    await world.until(() => world.reader.isCurrent)
    world.owners.clear()
    await world.reset(1)
  }
  t.equal(world.server.lists, 1 + 3)
})
