/** Fails a test whose injected fault has hit nothing, because it would pass without having tested what it was written for. */
import { CodedError } from '../../../base/errors.js'
import { faultCatalog } from '../../../faults/catalog.js'
import { exactJson } from '../../../kubernetes/api/codec/exact-json.js'
import type { ClusterChaos, InjectedFault } from './chaos.js'

type Inject = ClusterChaos['inject']

export class FaultHits {
  #required: { readonly given: Parameters<Inject>[0]; readonly injected: InjectedFault }[] = []

  /** Returns an inject() that remembers its faults. */
  track(inject: Inject): Inject {
    return async (given) => {
      const injected = await inject(given)
      if (!given.optional) this.#required.push({ given, injected: { ...injected } })
      return injected
    }
  }

  /** Checks the faults since the last check. Rejects with code 'FaultMissed'. */
  async check(): Promise<void> {
    const missed: string[] = []
    for (const { given, injected } of this.#required.splice(0))
      if ((await injected.hits()) === 0) missed.push(`${exactJson(given)} had no hit (${faultCatalog[given.type].hit})`)
    if (missed.length === 0) return
    const advice = 'Check what the fault selects, wait until it has hit, or set `optional: true`.'
    throw new CodedError('FaultMissed', `The test injected a fault that never took effect:\n  ${missed.join('\n  ')}\n${advice}`)
  }
}
