/** Scrapes kubelets through the API's node proxy. A node is scraped only when a request needs it. */
import { sleep } from '../../../base/clock.js'
import { messageOf } from '../../../base/errors.js'
import { createLimiter } from '../../../base/limiter.js'
import type { Context } from '../../../kernel/context.js'
import { forgetful } from '../../../kernel/resets.js'
import type { Client } from '../../client/client.js'
import { nodes, pathOf } from '../../client/resources.js'
import { parseSamples, type Sample, type Usage, usageBetween } from './samples.js'

interface Scrape {
  readonly at: number
  readonly samples: ReadonlyMap<string, Sample>
  readonly usages: ReadonlyMap<string, Usage>
}

const cacheMs = 5_000
const windowMsMin = 1_000
export const windowMsMax = 60_000
const timeoutMs = 5_000

export class Scraper {
  readonly #context: Pick<Context, 'clock' | 'log'>
  readonly #client: Pick<Client, 'raw'>
  /** By node. A reset may change what a pod uses, so no earlier sample counts after it. */
  readonly #scrapes: () => { readonly latest: Map<string, Scrape>; readonly running: Map<string, Promise<Scrape>> }
  readonly #limit = createLimiter(32)

  constructor(context: Pick<Context, 'clock' | 'log' | 'resets'>, client: Pick<Client, 'raw'>) {
    this.#context = context
    this.#client = client
    this.#scrapes = forgetful(context.resets, () => ({ latest: new Map(), running: new Map() }))
    context.clock.every(windowMsMax, () => {
      const { latest } = this.#scrapes()
      for (const node of latest.keys()) if (!this.#recent(node, windowMsMax)) latest.delete(node)
    })
  }

  /** Usage by key; empty if the kubelet is unreachable. The cache is bypassed if it lacks one of `keys`, such as a new pod's. */
  async usageOn(node: string, keys: readonly string[]): Promise<ReadonlyMap<string, Usage>> {
    const cached = this.#recent(node, cacheMs)
    if (cached && (cached.samples.size === 0 || keys.every((key) => cached.samples.has(key)))) return cached.usages
    const { running } = this.#scrapes()
    const scrape = running.get(node) ?? this.#scrape(node).finally(() => running.delete(node))
    running.set(node, scrape)
    return (await scrape).usages
  }

  #recent(node: string, ageMs: number): Scrape | undefined {
    const scrape = this.#scrapes().latest.get(node)
    return scrape && Math.abs(this.#context.clock.now() - scrape.at) < ageMs ? scrape : undefined
  }

  async #scrape(node: string): Promise<Scrape> {
    const { clock } = this.#context
    const { latest } = this.#scrapes()
    const previous = this.#recent(node, windowMsMax)
    // An upstream kubelet repeats a sample until its next housekeeping.
    const sincePrevious = (key: string, sample: Sample): Usage | undefined =>
      previous?.usages.get(key)?.at === sample.at ? previous.usages.get(key) : usageBetween(previous?.samples.get(key), sample)
    const first = await this.#fetch(node)
    const needsSecond = [...first].some(([key, sample]) => (sincePrevious(key, sample)?.windowMs ?? 0) < windowMsMin)
    const samples = needsSecond ? await sleep(clock, windowMsMin).then(() => this.#fetch(node)) : first
    const usages = new Map<string, Usage>()
    for (const [key, sample] of samples) {
      const usage = sincePrevious(key, sample) ?? usageBetween(first.get(key), sample)
      if (usage) usages.set(key, usage)
    }
    const scrape = { at: clock.now(), samples, usages }
    latest.set(node, scrape)
    return scrape
  }

  async #fetch(node: string): Promise<ReadonlyMap<string, Sample>> {
    const request = { method: 'GET', path: `${pathOf(nodes, undefined, node, 'proxy')}/metrics/resource`, headers: { accept: '*/*' } }
    try {
      return parseSamples(String(await this.#limit(() => this.#client.raw(request, { timeoutMs }))))
    } catch (error) {
      if (this.#scrapes().latest.get(node)?.samples.size !== 0)
        this.#context.log.warn('Cannot scrape a kubelet', { node, error: messageOf(error) })
      return new Map()
    }
  }
}
