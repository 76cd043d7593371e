/** Sends one field's values to a cluster, and resets the cluster after each value. */
import type { Checkpoint, Cluster } from '../../../src/library/index.js'
import { until } from '../../support/cluster.js'
import { ownUsage } from '../usage.js'
import type { Measured, Server } from './server.js'
import { type Place, type Site, smallValue } from './sites.js'
import { countsOf, familiesOf, firstAccepted, type ItemAt, shortestItems, textUnits } from './values.js'
import { collectionValues, dryRun, firstWrite, laterWrites, setUpOf, type Values, type Write } from './writes.js'

/** The writes of one value, and what followed them. */
export interface Round {
  readonly what: string
  readonly bytes: number
  readonly isAccepted: boolean
  /** The writes that prepare the object for a subresource. */
  readonly setUp: readonly Write[]
  readonly measured: readonly Measured[]
  /** Includes the work of the controllers. */
  readonly cpuMs: number
  readonly longestWaitMs: number
  readonly crashes: readonly string[]
}

const smallBytes = 15_000
export const tenfoldBytes = 10 * smallBytes
/** A huge number of replicas never settles, so the controllers get this long. */
const settleMs = 2_000

const isSuccess = ({ status }: Measured): boolean => status >= 200 && status < 300

export class Sweep {
  readonly #cluster: Cluster
  readonly #server: Server
  readonly #checkpoint: Checkpoint
  readonly #largestBytes: number
  #crashesSeen = 0

  constructor(cluster: Cluster, server: Server, checkpoint: Checkpoint, largestBytes: number) {
    this.#largestBytes = largestBytes
    this.#cluster = cluster
    this.#server = server
    this.#checkpoint = checkpoint
  }

  rounds(site: Site): AsyncGenerator<Round> {
    if (site.form === 'count') return this.#counts(site)
    return site.form === 'text' ? this.#texts(site) : this.#collections(site)
  }

  async *#collections(site: Site): AsyncGenerator<Round> {
    const { place, choice: itemAt } = await this.#choose(site, familiesOf, (at, items: ItemAt) => collectionValues(at, items, 0).first)
    const round = (bytes: number) => this.#round(`${bytes} bytes`, place, collectionValues(place, itemAt, bytes))
    yield await round(smallBytes)
    const tenfold = await round(tenfoldBytes)
    yield tenfold
    for (let bytes = this.#largestBytes; bytes > tenfoldBytes; bytes >>= 1) {
      const largest = await round(bytes)
      yield largest
      if (largest.isAccepted || !tenfold.isAccepted) break
    }
    const { first } = collectionValues(place, shortestItems(place), this.#largestBytes)
    yield await this.#round('shortest items', place, { first })
  }

  async *#counts(site: Site): AsyncGenerator<Round> {
    const { place } = await this.#choose(
      site,
      (at) => countsOf(at).slice(0, 1),
      (_, count) => count,
    )
    for (const count of countsOf(place)) yield await this.#round(count.slice(0, 20), place, { first: count, second: count })
  }

  async *#texts(site: Site): AsyncGenerator<Round> {
    const { place } = await this.#choose(
      site,
      (at) => [at.value ?? smallValue(at.steps.at(-1))],
      (_, text) => JSON.stringify(text),
    )
    const textOf = (unit: string): string => JSON.stringify(unit.repeat(this.#largestBytes / 3 / unit.length))
    const writes = textUnits.map((unit) => dryRun(firstWrite(place, textOf(unit))))
    yield await this.#measure('long texts', setUpOf(place), [...writes, firstWrite(place, textOf('a'))], [])
  }

  #choose<T>(site: Site, choicesOf: (place: Place) => T[], valueFor: (place: Place, choice: T) => string) {
    return firstAccepted(site, choicesOf, async (place, choice) => {
      const setUp = setUpOf(place)
      for (const write of setUp) await this.#server.send(write)
      const measured = await this.#server.send(dryRun(firstWrite(place, valueFor(place, choice))))
      if (setUp.length > 0) await this.#reset()
      return isSuccess(measured)
    })
  }

  #round(what: string, place: Place, values: Values): Promise<Round> {
    return this.#measure(what, setUpOf(place), [firstWrite(place, values.first)], values.second ? laterWrites(place, values) : [])
  }

  /** Sends `later` only if the last of `writes` is accepted. */
  async #measure(what: string, setUp: Write[], writes: Write[], later: Write[]): Promise<Round> {
    for (const write of setUp) await this.#server.send(write)
    this.#server.takeLongestWait()
    const cpuBefore = ownUsage().cpuMs
    const measured: Measured[] = []
    for (const write of writes) measured.push(await this.#server.send(write))
    const isAccepted = isSuccess(measured.at(-1))
    if (isAccepted) {
      await this.#settle()
      for (const write of later) measured.push(await this.#server.send(write))
      await this.#settle()
    }
    const cpuMs = ownUsage().cpuMs - cpuBefore
    const longestWaitMs = this.#server.takeLongestWait()
    if (isAccepted || setUp.length > 0 || measured.some(({ status }) => status === 0)) await this.#reset()
    return { what, bytes: writes.at(-1).body.length, isAccepted, setUp, measured, cpuMs, longestWaitMs, crashes: this.#newCrashes() }
  }

  async #settle(): Promise<void> {
    await this.#cluster.settled({ timeoutMs: settleMs }).catch(() => {})
  }

  /** A reset fails while a crashed actor is starting again. */
  async #reset(): Promise<void> {
    await until('the cluster is reset', () => this.#cluster.reset(this.#checkpoint).then(() => true))
  }

  #newCrashes(): string[] {
    const crashes = this.#cluster.crashes().slice(this.#crashesSeen)
    this.#crashesSeen += crashes.length
    // A controller may be unable to continue from a status that the sweep made up. That ends no actor.
    return crashes
      .filter(({ type }) => type !== 'status-refused')
      .map(({ actor, type, message }) => `${actor} ${type}: ${message.slice(0, 200)}`)
  }
}
