/**
 * A plan with `contention` runs contests: groups of clients that compete for the same objects. Failed requests and silent watches are legal
 * in the history of a contest. So the run must check separately that requests and watches work again after the faults.
 */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../src/base/platform/event-loop.js'
import { simulate } from '../../src/cluster/sim/simulation.js'
import { runPlan } from '../../src/faults/nemesis.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { namespaces } from '../../src/kubernetes/client/resources.js'
import type { Loose } from '../support/resource-harness.js'

setMaxListeners(0)
t.setTimeout(300_000)

const steps = [{ at: 0, fault: { type: 'kill', actors: 'scheduler' } }]
const plan = parsePlan({ name: 'p', duration: '1s', settle: '5s', contention: true, steps })
const status = (code, reason) => ({
  status: code,
  headers: { 'content-type': 'application/json' },
  body: new TextEncoder().encode(JSON.stringify({ kind: 'Status', status: 'Failure', code, reason, message: 'planted' })),
})

/**
 * Runs the plan with a planted bug between the clients and the API servers, and returns the result with its outcome and reasons as `text`.
 * - `respond` may return a response, which replaces the real one.
 * - `drops` returns true to withhold a chunk of a watch. Its `isOlder` is true if the watch was opened before the fault.
 * Both functions receive `hasStruck`, which is true once the plan's fault has been injected.
 */
async function runWith(t, { respond = () => undefined, drops = () => false, ...fields }) {
  let outcome: Loose
  const { message } = await simulate({ seed: '1', turn: nextTurn, nodes: 0, replicas: 1, apiServers: 2 }, async (sim) => {
    let hasStruck = false
    const transportTo = (server) => {
      const real = sim.faultTarget.transportTo(server)
      async function* filtered(chunks, isOlder) {
        for await (const chunk of chunks) if (!drops({ hasStruck, isOlder })) yield chunk
      }
      return {
        request: async (request, options) => respond({ ...request, server, hasStruck }) ?? real.request(request, options),
        async open(request, options) {
          const isOlder = !hasStruck
          const response = await real.open(request, options)
          return { ...response, chunks: filtered(response.chunks, isOlder) }
        },
      }
    }
    const onEvent = ({ type }) => (hasStruck ||= type === 'injected')
    const result = await runPlan({ ...sim.faultTarget, transportTo }, parsePlan({ ...plan, ...fields }), { workload: false, onEvent })
    await sim.settled()
    t.notMatch(JSON.stringify(await sim.client.list(namespaces)), 'troupe-chaos', 'the namespace is gone')
    outcome = { ...result, text: `${result.outcome}: ${result.verdict.reasons.join('; ')}`, hasStruck }
  })
  t.equal(message, '')
  return outcome
}

/** Whether the request is a write of a contest. The objects of a contest are named and labelled after their round. */
const isContested = ({ method, path, body }) =>
  method !== 'GET' && method !== 'DELETE' && /troupe-chaos-\w+-\d/.test(path + new TextDecoder().decode(body))
/** Whether the request is for a marker, an object that the run writes to check that writes and watches work. */
const isMarker = ({ path }) => path.includes('/marker-')

t.test('without a bug, the run passes', async (t) => t.equal((await runWith(t, {})).text, 'passed: '))

t.test('watches that fall silent fail the run, although lists work', async (t) => {
  const { text } = await runWith(t, { drops: ({ hasStruck }) => hasStruck })
  t.match(text, /^failed: after the recovery, a watch gets no events: watcher-1/)
})

t.test('the run fails if only the watches that were open during the fault fall silent', async (t) => {
  const { text } = await runWith(t, { drops: ({ hasStruck, isOlder }) => hasStruck && isOlder })
  t.match(text, /^failed: .*a watch gets no events: the watcher of apiserver/)
})

for (const [code, reason] of [
  [500, 'InternalError'],
  [403, 'Forbidden'],
])
  t.test(`a contest that gets only ${code} after the fault fails the run`, async (t) => {
    const { text, notChecked } = await runWith(t, {
      respond: (one) => (one.hasStruck && isContested(one) ? status(code, reason) : undefined),
    })
    t.match(text, /^failed: invariant violated: Linearizable/, 'no fault or policy justifies the error')
    t.match(text, /after the recovery, no client succeeds in the contention for [\w -]+: planted/)
    t.match(notChecked.join(), 'the watches were not checked', 'the contests used up the time')
  })

t.test('the run fails if one of two API servers accepts no more writes', async (t) => {
  const isBroken = ({ hasStruck, server, method }) => hasStruck && server === 'apiserver-2' && method === 'PATCH'
  const { text } = await runWith(t, { respond: (one) => (isBroken(one) ? status(500, 'InternalError') : undefined) })
  t.match(text, /^failed: .*after the recovery, writes fail on a route to the API: apiserver-2: planted$/)
})

t.test('a contest whose writes are forbidden makes the run inconclusive, unless optionalContests names it', async (t) => {
  const respond = (one) => (isContested(one) && !one.path.includes('/configmaps') ? status(403, 'Forbidden') : undefined)
  const { text, contention } = await runWith(t, { respond, optionalContests: 'counters' })
  t.match(text, /^inconclusive: contention for .*planted.*optionalContests$/)
  const optionalContests = contention.contests.filter(({ rounds }) => rounds === 0).map(({ name }) => name)
  const excused = await runWith(t, { respond, optionalContests })
  t.equal(excused.text, 'passed: ')
  t.match(excused.notChecked.join(), `contention for ${optionalContests[0]}: no client succeeded`)
})

t.test('a run that is cancelled long after its faults says what had not recovered', async (t) => {
  const unrecoveredAfter = async (cancelMs) => {
    let result: Loose
    await simulate({ seed: '1', turn: nextTurn, nodes: 0, replicas: 1 }, async ({ faultTarget, context }) => {
      const cancel = new AbortController()
      const onEvent = ({ phase }) => {
        if (phase !== 'healed') return
        context.clock.after(cancelMs, () => cancel.abort())
      }
      const actors = () => faultTarget.actors().map((one) => ({ ...one, running: one.running && one.name !== 'scheduler' }))
      result = await runPlan({ ...faultTarget, actors }, { ...plan, settleMs: 60_000 }, { workload: false, signal: cancel.signal, onEvent })
    })
    t.equal(result.verdict.outcome, 'aborted')
    return result.unrecovered
  }
  t.match(await unrecoveredAfter(20_000), /^20.* after the faults: actors did not recover.*scheduler/)
  t.equal(await unrecoveredAfter(5_000), undefined)
})

t.test('optionalContests is refused without contention, and if it names an unknown contest', async (t) => {
  t.throws(() => parsePlan({ ...plan, contention: false, optionalContests: 'quotas' }), /applies only/)
  const { message } = await simulate({ seed: '1', turn: nextTurn, nodes: 0, replicas: 1 }, (sim) =>
    runPlan(sim.faultTarget, { ...plan, optionalContests: ['quota'] }),
  )
  t.match(message, /has "quota", but the contests are: .*quotas/)
})

t.test('requests that are forbidden even before the fault make the run inconclusive, not failed', async (t) => {
  const forbidding = (isForbidden) => runWith(t, { respond: (one) => (isForbidden(one) ? status(403, 'Forbidden') : undefined) })
  const contests = await forbidding(isContested)
  t.match(contests.text, /^inconclusive: no write of the competing clients succeeded/)
  t.match(contests.notChecked.join(), 'no client succeeded (planted)')
  for (const isForbidden of [isMarker, ({ path }) => path.endsWith('/serviceaccounts')])
    t.match(await forbidding(isForbidden), { text: /^inconclusive: cannot start the competing clients: .*planted/, hasStruck: false })
})
