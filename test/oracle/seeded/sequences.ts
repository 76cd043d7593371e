/** Sequences of writes to one object by several managers. After each step, both servers must have responded and stored the same. */

import { setTimeout } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { createRandom, type Random } from '../../../src/base/random.js'
import type { Score } from '../compare.js'
import type { Both } from '../servers.js'
import { type Case, mapConcurrently } from './cases.js'
import { type Edit, emptyValue, pickField, usualValue } from './edits.js'
import { knownReasonOf } from './known.js'
import { outcomeDifferences } from './outcomes.js'
import { hasOwnController, hasSubresource, isStored, pickSubresource, type Sample, subresourceFields } from './samples.js'
import { printStep, type Step } from './steps.js'
import { newSubjects } from './subject.js'

const stepsPerSequence = 10
const sequencesAtOnce = 200
/** Not the object's identity, nor a PriorityClass's globalDefault, which would change the Pods of other cases. */
const mainFields = /^(?!apiVersion|kind|status|globalDefault|metadata)|^metadata\.(labels|annotations|finalizers|ownerReferences)/
const verbs = ['apply', 'apply', 'apply', 'apply', 'merge', 'strategic', 'json', 'update', 'replace'] as const

function writeOf(random: Random, sample: Sample, verb: Step['verb'], isFirst: boolean): Step {
  const query = { fieldManager: random.pick(['a', 'a', 'b', 'kubectl']), ...(verb === 'apply' && random.chance(0.5) && { force: 'true' }) }
  if (!isFirst && hasSubresource(sample, 'scale') && (verb === 'apply' || verb === 'merge') && random.chance(0.15))
    return { verb, sample, query, subresource: 'scale', isPartial: true, edits: [{ path: ['spec', 'replicas'], value: random.below(3) }] }
  const subresource = !isFirst && !hasOwnController(sample) && random.chance(0.3) ? pickSubresource(random, sample) : undefined
  const edits = Array.from({ length: random.pick(isFirst ? [0, 1] : [0, 1, 1, 1, 2]) }, (): Edit => {
    const field = pickField(random, sample, subresourceFields[subresource] ?? mainFields)
    return { path: field.path, value: random.pick([emptyValue, usualValue])(random, field) }
  })
  return { verb, sample, edits, query, isPartial: verb === 'apply' && !isFirst && random.chance(0.35), subresource }
}

/** Some steps use another of `samples` with the same kind, which may be in another API version. */
function sequenceOf({ name, sample }: Case, samples: readonly Sample[]): Step[] {
  const random = createRandom(`sequence ${name}`)
  const variants = samples.filter(({ kind }) => kind.kind === sample.kind.kind)
  const steps: Step[] = []
  while (steps.length < stepsPerSequence) {
    const last = steps.at(-1)
    if (!last || last.verb === 'delete') steps.push(writeOf(random, sample, random.pick(['create', 'apply']), true))
    else if (random.chance(last.verb === 'apply' ? 0.35 : 0.1)) steps.push(last)
    else if (random.chance(0.06))
      steps.push({
        verb: 'delete',
        sample,
        edits: [],
        query: random.pick([{}, {}, { propagationPolicy: 'Foreground' }, { propagationPolicy: 'Orphan' }]),
      })
    else steps.push(writeOf(random, random.chance(0.2) ? random.pick(variants) : sample, random.pick(verbs), false))
  }
  return steps
}

interface Failure {
  /** Up to the step that differs. */
  readonly steps: readonly Step[]
  readonly lines: readonly string[]
}

const textOf = ({ steps, lines }: Failure): string => [...steps.map((step, i) => `${i + 1}. ${printStep(step)}`), ...lines].join('\n')

/** Goes on after a known difference that leaves the same object on both servers, so that it hides no other. */
async function run(servers: Both, steps: readonly Step[]): Promise<Failure | undefined> {
  const [upstream, troupe] = newSubjects(servers)
  let failure: Failure | undefined
  try {
    for (const [i, step] of steps.entries()) {
      // Timestamps count seconds. Within one second, a write that only renews a timestamp would pass for no write.
      if (i > 0) await setTimeout(1050 - (Date.now() % 1000))
      const [theirs, ours] = await Promise.all([upstream.run(step), troupe.run(step)])
      const lines = await outcomeDifferences(theirs, ours, () => upstream.run(step, true))
      if (lines.length === 0) continue
      failure = { steps: steps.slice(0, i + 1), lines }
      if (!knownReasonOf(textOf(failure)) || !isDeepStrictEqual(theirs.stored, ours.stored)) break
    }
    return failure
  } finally {
    await Promise.all([upstream, troupe].map((subject) => subject.remove(steps[0].sample)))
  }
}

/** Looks for the same difference after at most two of the earlier steps. */
async function shortened(servers: Both, failure: Failure): Promise<Failure> {
  const earlier = failure.steps.slice(0, -1)
  const singles = [[], ...earlier.map((step) => [step])]
  const pairs = earlier.flatMap((first, i) => earlier.slice(i + 1).map((second) => [first, second]))
  const topicOf = ({ lines }: Failure): string => lines[0].replace(/STEP \d+/g, '')
  for (const starts of [singles, pairs]) {
    const results = await Promise.all(starts.map((start) => run(servers, [...start, failure.steps.at(-1)])))
    const found = results.find((result) => result && topicOf(result) === topicOf(failure))
    if (found) return found
  }
  return failure
}

/** Only the first `shortenedMax` differences are shortened, because each takes many replays. */
export async function compareSequences(
  servers: Both,
  cases: readonly Case[],
  samples: readonly Sample[],
  shortenedMax = 10,
): Promise<Score> {
  const stored = cases.filter(({ sample }) => isStored(sample))
  let failures = 0
  const found = await mapConcurrently(stored, sequencesAtOnce, async (one) => {
    const failure = await run(servers, sequenceOf(one, samples))
    if (!failure) return []
    const shortens = !knownReasonOf(textOf(failure)) && failures++ < shortenedMax
    return [{ name: one.name, text: textOf(shortens ? await shortened(servers, failure) : failure) }]
  })
  return { compared: stored.length, different: found.flat() }
}
