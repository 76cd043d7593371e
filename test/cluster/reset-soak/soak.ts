/** Resets a cluster in the middle of random activities, and compares each result with its checkpoint. */
import { setTimeout as sleep } from 'node:timers/promises'
import { createRandom } from '../../../src/base/random.js'
import { isUp } from '../../../src/cluster/threads/handle/actor-info.js'
import { checkLiveRest } from '../../../src/cluster/threads/handle/rest.js'
import { describeViolation } from '../../../src/faults/verdicts/invariants/violation.js'
import { describeBusy } from '../../../src/kubernetes/client/barrier.js'
import { activities } from './activities.js'
import { takeCheckpoints } from './checkpoints.js'
import { differences, listEverything, nameOf } from './compare.js'

const delayMsMax = 150
/** The check at rest starts a thread for every controller, so it follows only some of the resets. */
const roundsPerRestCheck = 20

/** One could delete what the other needs. Such pairs never share a round, so every failed request is an error. */
const conflict = (a, b) => a === b || (a.app && a.app === b.app) || (a.node && (b.app || b.node)) || (b.node && a.app)

/** They have the first rounds, so that even a short soak removes nodes and kills actors. */
const opening = activities.filter(({ isAlone }) => isAlone)

function chooseActivities(random, hasWorkloads) {
  const chosen = []
  for (const count = random.between(2, 4); chosen.length < count;) {
    const next = random.pick(activities)
    if ((next.app && !hasWorkloads) || (next.isRare && random.chance(0.5))) continue
    if (next.isAlone) return [next]
    if (!chosen.some((other) => conflict(next, other))) chosen.push(next)
  }
  return chosen
}

function chooseCheckpoint(random, current, { initial, base, later }) {
  if (!random.chance(current === base ? 0.06 : 0.3)) return current
  return random.pick([initial, base, later].filter((other) => other !== current))
}

/** Waits for every response, because a request that arrived after the reset would rightly survive it. Returns the errors. */
async function startActivities(cluster, chosen, seed) {
  const errors = []
  for (const step of ['prepare', 'start'])
    await Promise.all(
      chosen.map((activity) =>
        activity[step]?.(cluster, createRandom(`${seed}/${activity.name}`)).catch((error) =>
          errors.push(`${activity.name} failed: ${error.message}`),
        ),
      ),
    )
  return errors
}

function disturbedPods(objects, chosen, isEveryPod) {
  const isHit = ({ metadata, spec }) =>
    chosen.some(({ app, node, isAlone }) => isAlone || (app && app === metadata.labels.app) || node === spec.nodeName)
  return [...objects.values()]
    .filter((object) => object.kind === 'Pod' && (isEveryPod || isHit(object)))
    .map(({ metadata }) => nameOf(metadata))
}

/** A pod that ran again must keep its new UID and address until a round disturbs it. */
function expectFromNowOn(target, objects) {
  for (const [key, { kind, metadata }] of objects)
    if (kind === 'Pod' && metadata.uid !== target.objects.get(key).metadata.uid) target.replaced.add(nameOf(metadata))
  target.objects = objects
}

async function resetAndCompare(cluster, target, disturbed, shouldSettle) {
  const result = { resetMs: undefined, problems: [] }
  const compare = async (when) => {
    const objects = await listEverything(cluster)
    for (const { key, fields } of differences(target.objects, objects, disturbed, target.replaced))
      result.problems.push(`${when}: ${key}: ${fields.join('; ')}`)
    return objects
  }
  try {
    const began = performance.now()
    await cluster.reset(target.checkpoint)
    result.resetMs = performance.now() - began
    for (const { name, state } of await cluster.actors()) if (!isUp(state)) result.problems.push(`after reset: ${name} is ${state}`)
    let objects = await compare('after reset')
    if (shouldSettle) {
      await cluster.settled?.()
      objects = await compare('after settled')
    }
    if (result.problems.length === 0) expectFromNowOn(target, objects)
  } catch (error) {
    result.problems.push(`error ${error.code ?? error.name}: ${error.message}`)
  }
  return result
}

/** Controllers keep their caches through resets. What these have missed, and the watches that resets have leaked, show only here. */
async function problemsAtRest(cluster) {
  const { violations, busy, confirmed } = await checkLiveRest(cluster, new AbortController().signal)
  if (busy.length > 0) return [`at rest: still busy: ${describeBusy(busy)}`]
  if (violations.length > 0) return violations.map((violation) => `at rest: ${describeViolation(violation)}`)
  return confirmed.length > 0 ? [] : ['at rest: no controller could be checked']
}

/** Yields `{ round, description, resetMs, problems }` for each reset. The seed fixes the rounds, but not the timing of threads. */
export async function* soak(cluster, { seed, resets }) {
  const random = createRandom(seed)
  const checkpoints = await takeCheckpoints(cluster)
  let current = checkpoints.later
  let hasFailed = false
  for (let round = 1; round <= resets; round++) {
    const chosen = round <= opening.length ? [opening[round - 1]] : chooseActivities(random, current !== checkpoints.initial)
    const target = chooseCheckpoint(random, current, checkpoints)
    // Most work is over within tens of milliseconds, so short delays are more frequent.
    const delayMs = Math.round(random.float() ** 2 * delayMsMax)
    const errors = await startActivities(cluster, chosen, `${seed}/${round}`)
    await sleep(delayMs)
    // After another checkpoint or a failed round, any pod can have run again since `target.objects` was listed.
    const disturbed = disturbedPods(target.objects, chosen, target !== current || hasFailed)
    const { resetMs, problems } = await resetAndCompare(cluster, target, disturbed, random.chance(0.3))
    if (round % roundsPerRestCheck === 0 && problems.length === 0 && cluster.settled) problems.push(...(await problemsAtRest(cluster)))
    const description = `round ${round}, ${current.name} to ${target.name}, ${delayMs} ms after: ${chosen.map(({ name }) => name).join(', ')}`
    hasFailed = problems.length > 0
    current = target
    yield { round, description, resetMs, problems: [...errors, ...problems] }
  }
}
