/** Runs sequences on upstream's node and on Troupe's, many at once, and shrinks the first that differ. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Score } from '../compare.js'
import { mapConcurrently } from '../seeded/cases.js'
import { PodRun } from './pod-run.js'
import type { Sequence } from './sequences.js'
import { settle } from './settling.js'
import type { TestNode } from './testbed.js'

type Nodes = Readonly<Record<'upstream' | 'troupe' | 'simulated', TestNode>>

/** A sequence up to the step after which it differed. */
interface Difference {
  readonly sequence: Sequence
  readonly lines: readonly string[]
}

const width = 25
/** Starting a pod costs far more than running it. */
const startIntervalMs = 1_500
let lastStart: Promise<unknown> = Promise.resolve()

/** Spreads out the starts, and holds them while the kubelets are behind. */
async function turnToStart({ observer }: TestNode): Promise<void> {
  const turn = lastStart.then(async () => {
    while (observer.isBehind) await sleep(250)
  })
  lastStart = turn.then(() => sleep(startIntervalMs))
  await turn
}

async function run(nodes: Nodes, sequence: Sequence): Promise<Difference | undefined> {
  const { traits, steps, isSimulated } = sequence
  const runs = [nodes.upstream, isSimulated ? nodes.simulated : nodes.troupe].map((node) => new PodRun(node, traits))
  await turnToStart(nodes.upstream)
  await Promise.all(runs.map((one) => one.create()))
  try {
    for (let done = 0; ; done++) {
      const lines = await settle(runs, nodes.upstream.observer, isSimulated)
      if (lines.length > 0) return { sequence: { ...sequence, steps: steps.slice(0, done) }, lines }
      if (done === steps.length) return undefined
      await Promise.all(runs.map(steps[done].run))
    }
  } finally {
    await Promise.all(runs.map((one) => one.remove()))
  }
}

/** Leaves out each trait and step in parallel, because a run takes a minute, and then all that were not needed. */
async function shrink(nodes: Nodes, found: Difference): Promise<Difference> {
  const { traits, steps } = found.sequence
  const without = async (parts: readonly object[]) => {
    const keep = (part: object) => !parts.includes(part)
    const again = await run(nodes, { ...found.sequence, traits: traits.filter(keep), steps: steps.filter(keep) })
    return again?.lines.some((line) => found.lines.includes(line)) ? again : undefined
  }
  const parts = [...traits, ...steps]
  const smaller = await Promise.all(parts.map((part) => without([part])))
  const needless = parts.filter((_, i) => smaller[i])
  return (needless.length > 1 && (await without(needless))) || smaller.find(Boolean) || found
}

function describe({ sequence: { traits, steps }, lines }: Difference): string {
  return [...traits.map(({ text }) => `- ${text}`), ...steps.map(({ text }, i) => `${i + 1}. ${text}`), ...lines].join('\n')
}

export async function comparePods(nodes: Nodes, sequences: readonly Sequence[], shrunkMax: number): Promise<Record<string, Score>> {
  const found = (await mapConcurrently(sequences, width, (sequence) => run(nodes, sequence))).filter(Boolean)
  const shrunk = await Promise.all(found.map((one, i) => (i < shrunkMax ? shrink(nodes, one) : one)))
  const scoreOf = (isSimulated: boolean): Score => ({
    compared: sequences.filter((one) => one.isSimulated === isSimulated).length,
    different: shrunk.flatMap((one) => (one.sequence.isSimulated === isSimulated ? { name: one.sequence.name, text: describe(one) } : [])),
  })
  return { pods: scoreOf(false), simulated: scoreOf(true) }
}
