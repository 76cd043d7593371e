/** What a step and a probe must measure for a run to pass, and which requests a selector matches. */
import t from 'tap'
import { decide } from '../../src/base/obligations.js'
import { runPlan } from '../../src/faults/nemesis.js'
import { parsePlan } from '../../src/faults/plan/parse-plan.js'
import { StepRecord } from '../../src/faults/step-record.js'
import { mine, runScenario, tools } from './sim-support.js'

t.setTimeout(120_000)

t.test('the time in force decides whether a step counts', async (t) => {
  const [step] = parsePlan({
    name: 'p',
    duration: '25s',
    steps: [{ name: 'cut', fault: { type: 'pod-partition', selector: { namespaces: ['a'] } } }],
  }).steps
  const assess = (actors, lapse) => {
    const record = new StepRecord(step)
    const lapses = () => [{ target: 'a', reason: 'the pod was deleted', ...lapse }]
    record.add({ actors, lapses }, 5, { plannedMs: 25_000, activeMs: 25_000, injectedAtMs: 1_000 })
    return { ...record.result(), ...decide([], record.obligations(false)), warnings: record.warnings() }
  }
  t.hasStrict(assess(['a'], { atMs: 4_000 }), {
    outcome: 'inconclusive',
    inForceMs: 3_000,
    reasons: ['step "cut" was active for only 3 s of 25 s, because it ended early (a: the pod was deleted)'],
  })
  t.match(assess(['a'], { atMs: 21_000 }), { outcome: 'passed', inForceMs: 20_000, warnings: [/in force for 20 s of 25 s/] })
  t.hasStrict(assess(['a', 'b'], { atMs: 4_000 }), { outcome: 'passed', inForceMs: 14_000 }, 'the mean of the targets')
  t.hasStrict(assess(['a'], { atMs: 4_000, isComplete: true }), { outcome: 'passed', inForceMs: 3_000 }, 'the fault itself ended the pod')
})

t.test('optional steps, faults of no size, and probes that miss the faults', async (t) => {
  const idle = { name: 'idle', fault: { type: 'api-error', code: 500, requests: mine } }
  const kill = { name: 'kill', at: 500, fault: { type: 'kill', actors: 'scheduler' } }
  const pause = { name: 'pause', at: 500, for: 700, fault: { type: 'pause', actors: 'store-1' } }
  const jump = { fault: { type: 'clock-jump', actors: 'scheduler', byMs: 1 } }
  const probes = (every) => [{ name: 'up', phases: 'during', every, check: { type: 'actor', actors: 'apiserver' } }]
  const unseen = (step) => [`probe "up" made no check while these steps were active: "${step}"`]
  const sizeless = [
    { type: 'clock-skew', actors: 'apiserver', offsetMs: 0 },
    { type: 'clock-drift', actors: 'apiserver', rate: 1 },
    { type: 'delay', from: 'store-*', to: 'store-*', delayMs: 0 },
    { type: 'disk-slow', actors: 'store-*', delayMs: 0 },
    { type: 'api-latency', requests: {}, delayMs: 0 },
  ]
  const cases = [
    // The second run has the same fault id.
    [{ steps: [jump, { ...idle, optional: true }] }, []],
    [{ steps: [jump] }, []],
    [{ steps: [kill, idle] }, ['step "idle" never took effect']],
    [{ steps: [{ ...idle, optional: true }] }, ['no injected fault had any effect']],
    [{ steps: [pause], probes: probes('1s') }, []],
    [{ steps: [pause], probes: probes('1.5s') }, unseen('pause')],
    [{ steps: [kill], probes: probes('1.5s') }, []],
    [{ steps: [kill], probes: probes('1m') }, unseen('kill')],
    [{ steps: sizeless.map((fault) => ({ name: fault.type, fault })) }, sizeless.map(({ type }) => `step "${type}" never took effect`)],
  ]
  const { results } = await runScenario('evidence', async ({ faultTarget }) => {
    const results = []
    for (const [plan] of cases)
      results.push(await runPlan(faultTarget, parsePlan({ name: 'p', duration: '2s', ...plan }), { workload: { everyMs: 500 } }))
    return { results }
  })
  for (const [i, [, reasons]] of cases.entries()) {
    const { outcome, verdict, notChecked } = results[i]
    t.strictSame(
      [outcome, verdict.reasons, notChecked.slice(0, reasons.length)],
      [reasons.length > 0 ? 'inconclusive' : 'passed', reasons, reasons],
    )
  }
  t.ok(results[0].notChecked.includes('step "idle" never took effect'), 'an idle optional step is listed')
})

t.test('a selector takes the spellings of kubectl and RBAC', async (t) => {
  const paths = {
    secret: '/api/v1/namespaces/default/secrets/a',
    web: '/apis/apps/v1/namespaces/default/deployments/web',
    scale: '/apis/apps/v1/namespaces/default/deployments/db/scale',
    widget: '/apis/example.com/v1/widgets/a',
  }
  const expected = {
    secret: 'secret',
    Secret: 'secret',
    'secrets.v1.': 'secret',
    deploy: 'web scale',
    'Deployment.v1.apps': 'web scale',
    'deployments/scale': 'scale',
    '*/scale': 'scale',
    'deploy/*': 'scale',
    'deploy/web': 'web',
    '*.apps': 'web scale',
    all: 'web scale',
    'secret,zw': 'secret widget',
    'Widget.example.com': 'widget',
    'z*': '',
    'deploy.batch': '',
    'deployments/status': '',
  }
  const { found } = await runScenario('spellings', async (sim) => {
    const { put, send } = tools(sim)
    await send('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: 'widgets.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Cluster',
        names: { plural: 'widgets', kind: 'Widget', shortNames: ['zw'] },
        versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
      },
    })
    await sim.until('the CRD', async () => (await send('GET', '/apis/example.com/v1/widgets')).status === 200)
    const found = {}
    for (const resource of Object.keys(expected)) {
      const fault = await put({ type: 'api-error', code: 500, requests: { ...mine, resource } })
      const refused = []
      for (const [name, path] of Object.entries(paths)) if ((await send('GET', path)).status === 500) refused.push(name)
      found[resource] = refused.join(' ')
      await fault.heal()
    }
    return { found }
  })
  t.strictSame(found, expected)
})
