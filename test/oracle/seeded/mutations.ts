/** Dry runs of a create, update or status update with one changed field, which is often invalid. */
import { createRandom } from '../../../src/base/random.js'
import type { Score } from '../compare.js'
import type { Both } from '../servers.js'
import { type Case, mapConcurrently } from './cases.js'
import { emptyValue, oddValue, pickField, usualValue } from './edits.js'
import { abbreviated, outcomeDifferences } from './outcomes.js'
import { isStored, pickSubresource, type Sample, subresourceFields } from './samples.js'
import { printStep, type Step } from './steps.js'
import { newSubjects, noResponse } from './subject.js'

/** `invalid`: either server refused the request. `panic`: upstream crashed on it, and so has no message to compare. */
type Area = 'invalid' | 'valid' | 'panic'

interface Result {
  readonly name: string
  readonly area: Area
  /** Empty if the servers agree. */
  readonly text: string
}

function mutationOf({ name, sample }: Case): Step {
  const random = createRandom(`mutation ${name}`)
  const subresource = random.chance(0.25) ? pickSubresource(random, sample) : undefined
  const field = pickField(random, sample, subresourceFields[subresource] ?? /^(?!status)/)
  const value = random.pick([oddValue, oddValue, oddValue, emptyValue, emptyValue, usualValue])(random, field)
  const verb = subresource || (isStored(sample) && random.chance(0.4)) ? 'update' : 'create'
  return { verb, sample, edits: [{ path: field.path, value }], query: { dryRun: 'All' }, subresource }
}

async function runSample(servers: Both, sample: Sample, cases: readonly Case[]): Promise<Result[]> {
  const [absent, existing] = [newSubjects(servers), newSubjects(servers)]
  for (const subject of existing) {
    const { status, body } = await subject.run({ verb: 'create', sample, edits: [], query: {} })
    if (status !== 201) throw new Error(`the sample ${sample.title} is refused: ${body.message}`)
  }
  const results: Result[] = []
  for (const one of cases.filter((each) => each.sample === sample)) {
    const step = mutationOf(one)
    const [upstream, troupe] = step.verb === 'create' ? absent : existing
    const [theirs, ours] = await Promise.all([upstream.run(step), troupe.run(step)])
    const lines = await outcomeDifferences(theirs, ours, () => upstream.run(step))
    const text = lines.length > 0 ? [abbreviated(printStep(step)), ...lines].join('\n') : ''
    const area = theirs.body.message === noResponse ? 'panic' : Math.max(theirs.status, ours.status) >= 400 ? 'invalid' : 'valid'
    results.push({ name: one.name, area, text })
  }
  for (const subject of existing) await subject.remove(sample)
  return results
}

export async function compareMutations(servers: Both, cases: readonly Case[]): Promise<Record<Area, Score>> {
  const samples = [...new Set(cases.map(({ sample }) => sample))]
  const results = (await mapConcurrently(samples, 8, (sample) => runSample(servers, sample, cases))).flat()
  const scoreOf = (area: Area): Score => {
    const own = results.filter((result) => result.area === area)
    return { compared: own.length, different: own.filter(({ text }) => text).map(({ name, text }) => ({ name, text })) }
  }
  return { invalid: scoreOf('invalid'), valid: scoreOf('valid'), panic: scoreOf('panic') }
}
