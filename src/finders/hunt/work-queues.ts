/** Learns from client-go's work queue metrics whether a pass is still running. An operator need not serve them. */

/** By process and queue. */
type Counts = Map<string, { begun: number; ended: number }>

/** By pid, the metrics of the operator's leading processes, in Prometheus' text format. */
type Scrape = () => Promise<ReadonlyMap<number, string>>

const sample = /^workqueue_(depth|queue_duration_seconds_count|work_duration_seconds_count)\{(?:.*,)?name="([^"]*)".*\} (\S+)/gm

export class WorkQueues {
  readonly #scrape: Scrape

  constructor(scrape: Scrape) {
    this.#scrape = scrape
  }

  /**
   * Returns a test of whether any pass that is now queued or running has yet to end. Later passes do not count, because an operator that
   * retries a slow connection always has one.
   */
  async mark(): Promise<(() => Promise<boolean>) | undefined> {
    const open = [...(await this.#read())].filter(([, { begun, ended }]) => begun > ended)
    if (open.length === 0) return undefined
    return async () => {
      const now = await this.#read()
      return open.some(([queue, { begun }]) => (now.get(queue)?.ended ?? begun) < begun)
    }
  }

  async #read(): Promise<Counts> {
    const counts: Counts = new Map()
    for (const [pid, text] of await this.#scrape())
      for (const [, metric, name, value] of text.matchAll(sample)) {
        const queue = counts.get(`${pid} ${name}`) ?? { begun: 0, ended: 0 }
        queue[metric === 'work_duration_seconds_count' ? 'ended' : 'begun'] += Number(value)
        counts.set(`${pid} ${name}`, queue)
      }
    return counts
  }
}
