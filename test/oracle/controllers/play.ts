/** Plays one sequence on two control planes in step, and compares them whenever both have come to rest. */
import { setTimeout } from 'node:timers/promises'
import { type Difference, differences } from '../../kubernetes/apiserver/golden/judge.js'
import { until } from '../../support/until.js'
import { actAsKubelet, addNode } from './kubelet.js'
import type { Plane } from './plane.js'
import { eventsOf, managersOf, mask, objectsOf } from './snapshot.js'
import { Space, unlessRefused } from './space.js'
import { type Family, nodesOf, type Step } from './steps.js'

export interface Failure {
  /** Up to the step after which the two sides differed. */
  readonly steps: readonly Step[]
  readonly differences: readonly Difference[]
}

/** How long one side may lag behind the other. Time is not compared. */
const patienceMs = 12_000
const delayedMs = 120_000
export const kubeletActionsMax = 40

const problem = (text: string): Difference[] => [{ path: text, text }]

class Pair {
  readonly #spaces: readonly Space[]
  readonly #family: Family

  constructor(planes: readonly Plane[], family: Family) {
    this.#spaces = planes.map((plane) => new Space(plane))
    this.#family = family
  }

  async open(): Promise<Difference[]> {
    await this.#onBoth(async (space) => {
      await space.create('Namespace', '{ns}')
      for (const node of nodesOf(this.#family, space.namespace)) await addNode(space.plane, node)
      const isPrepared = (): boolean => space.all('ServiceAccount').length > 0 && !space.all('Node').some(({ spec }) => spec.taints)
      await until('the namespace and the nodes are prepared', isPrepared)
    })
    const podRanges = (space: Space): number => new Set(space.all('Node').map(({ spec }) => spec.podCIDR)).size
    return this.#agree((space) => ({ ...objectsOf(space), podRanges: podRanges(space) }))
  }

  async run(step: Step): Promise<Difference[]> {
    // Controllers order objects by times that count seconds.
    await setTimeout(1050 - (Date.now() % 1000))
    const responses = await this.#onBoth(async (space) => {
      const refusal = await step.run(space).then(() => undefined, unlessRefused)
      return refusal ? mask(space, `${refusal.status} ${refusal.message}`) : 'accepted'
    })
    if (responses[0] !== responses[1]) return differences(responses[0], responses[1], 'response')
    // The watches must show the step before they can show its result.
    if (step.isDone) await this.#onBoth((space) => space.rest(300))
    const isDone = (): boolean[] => this.#spaces.map((space) => step.isDone?.(space) ?? true)
    if (!(await until(step.text, () => isDone().every(Boolean), delayedMs).catch(() => false)))
      return problem(`finishes: ${isDone().join(' → ')}`)
    for (let actions = 0; ; actions++) {
      const found = await this.#agree(objectsOf)
      if (found.length > 0) return found
      if (actions === kubeletActionsMax) return problem('both sides keep replacing pods')
      if (actions === step.kubeletActions || !(await this.#onBoth(actAsKubelet)).some(Boolean)) break
    }
    return this.#agree((space) => ({ ...eventsOf(space, this.#spaces), managers: managersOf(space) }), false)
  }

  async close(): Promise<void> {
    await this.#onBoth((space) => space.close())
  }

  #onBoth<T>(act: (space: Space) => Promise<T>): Promise<T[]> {
    return Promise.all(this.#spaces.map(act))
  }

  /** Returns the differences that outlast the patience. */
  async #agree(view: (space: Space) => object, restsFirst = true): Promise<Difference[]> {
    let deadline: number | undefined
    for (let rests = restsFirst; ; rests = true) {
      const atRest = rests ? await this.#onBoth((space) => space.rest(this.#family.quietMs ?? 300)) : []
      if (atRest.includes(false)) return problem(`comes to rest: ${atRest.join(' → ')}`)
      const [theirs, ours] = this.#spaces.map(view)
      const found = differences(theirs, ours)
      if (found.length === 0 || performance.now() > (deadline ??= performance.now() + patienceMs)) return found
      await setTimeout(500)
    }
  }
}

/** Returns the first difference. The first plane is the reference. */
export async function play(planes: readonly Plane[], family: Family, steps: readonly Step[]): Promise<Failure | undefined> {
  const pair = new Pair(planes, family)
  try {
    let found = await pair.open()
    let done = 0
    while (found.length === 0 && done < steps.length) found = await pair.run(steps[done++])
    return found.length > 0 ? { steps: steps.slice(0, done), differences: found } : undefined
  } finally {
    await pair.close()
  }
}
