/** Runs each fault of the simulator with something to act on, and with nothing. pods.test.ts does the same on real containers. */
import t from 'tap'
import { faultCatalog, faultTypes } from '../../../src/faults/catalog.js'
import { runPlan } from '../../../src/faults/nemesis.js'
import { parsePlan } from '../../../src/faults/plan/parse-plan.js'
import { runScenario, tools } from '../sim-support.js'
import { actorRows } from './actor-rows.js'
import { nodeRows } from './node-rows.js'
import { podRows } from './pod-rows.js'

t.setTimeout(120_000)

async function withWitnesses(sim) {
  const { context, faultTarget } = sim
  const received = []
  const init = ({ clock, actor }) => ({
    calls: {
      now: () => clock.now(),
      relay({ at }) {
        for (let n = 0; n < 10; n++) actor('witness-b').cast('receive', { n, at })
      },
    },
    casts: { receive: ({ n, at }) => void received.push({ n, ms: clock.now() - at }) },
  })
  const witnesses = ['witness-a', 'witness-b'].map((name) => ({ name, role: 'witness', running: true }))
  for (const { name } of witnesses) await sim.join(name, { init })
  const call = (method) => context.actor('witness-a').call(method, { at: context.clock.now() }, { timeoutMs: 1_000 })
  const shared = tools(sim)
  let objects = 0
  await shared.pause(2_000)
  return {
    ...shared,
    sim,
    target: { ...faultTarget, actors: () => [...faultTarget.actors(), ...witnesses] },
    create: (name) => shared.create(`${name}-${++objects}`),
    aheadMs: async () => -context.clock.now() + (await call('now')),
    async relay() {
      received.length = 0
      await call('relay')
      await shared.pause(1_000)
      return received
    },
  }
}

/** Runs a plan with one fault. `action` starts at the plan's event `actAt`, and its result is returned as `actionResult`. */
async function runFault(testbed, { fault, durationMs, actAt, action }) {
  let acting: unknown
  const onEvent = ({ type }) => {
    if (type === actAt) acting = action()
  }
  const plan = parsePlan({ name: fault.type, duration: durationMs, steps: [{ name: 's', fault }] })
  const { outcome, verdict, steps, checked } = await runPlan(testbed.target, plan, { workload: false, onEvent })
  return { outcome, reasons: verdict.reasons, hits: steps[0].hits, checked, actionResult: await acting }
}

/** Injects the fault while it has nothing to act on, and then while the row's `isNoticed` gives it something. */
async function runRow(testbed, type) {
  const { fault, idleFault = fault, stopped = [], before, isNoticed, alsoWhenIdle, forMs = 8_000 } = actorRows[type]
  const { supervisor } = testbed.sim
  const prepare = async () => {
    const prepared = await before?.(testbed)
    await testbed.pause(100)
    return prepared
  }

  for (const name of stopped) await supervisor.stopChild(name)
  if (alsoWhenIdle) await prepare()
  await testbed.pause(1_000)
  const restartStopped = () => Promise.all(stopped.map((name) => supervisor.restart(name)))
  const idle = await runFault(testbed, { fault: { type, ...idleFault }, durationMs: 1_000, actAt: 'healed', action: restartStopped })

  await testbed.pause(1_000)
  const prepared = await prepare()
  const probeVictim = () => isNoticed(testbed, prepared)
  const { actionResult: wasNoticed, ...busy } = await runFault(testbed, {
    fault: { type, ...fault },
    durationMs: forMs,
    actAt: 'injected',
    action: probeVictim,
  })
  return { idle, busy: { ...busy, wasNoticed } }
}

// operations.test.ts measures the hits of operations.
t.test('every fault has a row', async (t) => {
  t.same(
    [...new Set([actorRows, podRows, nodeRows].flatMap(Object.keys))].sort(),
    faultTypes.filter((type) => faultCatalog[type].layer !== 'operation').sort(),
  )
})

const types = Object.keys(actorRows)
const groups = [
  types.filter((type) => !actorRows[type].ownCluster),
  ...types.filter((type) => actorRows[type].ownCluster).map((type) => [type]),
]
for (const group of groups)
  t.test(group.join(', '), async (t) => {
    const results = await runScenario('effects', async (sim) => {
      const testbed = await withWitnesses(sim)
      const found = {}
      for (const type of group) found[type] = await runRow(testbed, type)
      return found
    })
    for (const type of group) {
      const { idle, busy } = results[type]
      t.hasStrict(idle, { outcome: 'inconclusive', reasons: ['step "s" never took effect'], hits: 0 }, `${type} with nothing to act on`)
      t.match(
        busy,
        { outcome: 'passed', wasNoticed: true, checked: [`step "s": ${busy.hits} × ${faultCatalog[type].hit}`] },
        `${type} ${busy.reasons}`,
      )
    }
  })
