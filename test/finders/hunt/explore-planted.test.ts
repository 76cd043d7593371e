/** Each check of --explore finds its planted bug, and passes the same point of the correct operator. */

import { join } from 'node:path'
import t from 'tap'
import { createSystemClock } from '../../../src/base/platform/system-clock.js'
import { readManifests } from '../../../src/cluster/threads/handle/drivers/manifests.js'
import { openTestbed } from '../../../src/finders/hunt/drivers/testbed.js'
import { Baseline, SharedBaseline } from '../../../src/finders/hunt/explore/baseline.js'
import { Explorer } from '../../../src/finders/hunt/explore/explorer.js'
import { readSample } from '../../../src/finders/hunt/explore/sample.js'
import { resolveSettings } from '../../../src/finders/hunt/options.js'
import { RepairTimer } from '../../../src/finders/hunt/search/repair-timer.js'
import { keyOf } from '../../../src/finders/hunt/symptoms.js'
import { interpreter, needsPython, operators } from './fixtures.js'

t.setTimeout(1_200_000)
const dir = join(operators, '../explore')
const gadget = (spec) => ({ apiVersion: 'example.com/v1', kind: 'Gadget', metadata: { name: 'demo' }, spec })
const samples = { plain: gadget({ greeting: 'hello' }), pods: gadget({ image: 'app:1.0', replicas: 1 }) }
const rollback = 'Set spec.image to "registry.invalid/troupe-missing-image", then roll back'

const planted = [
  {
    bug: 'silent-policy',
    sample: 'pods',
    point: 'Set spec.startOrder to "Parallel"',
    check: 'UpdateIgnored',
    symptom: 'StatefulSet default/demo: spec.podManagementPolicy',
  },
  { bug: 'ignored-field', point: 'Set spec.greeting to "hello-one"', check: 'NoEffect', symptom: 'spec.greeting: NoEffect' },
  { bug: 'zero-crash', point: 'Set spec.replicas to 0', check: 'OperatorFailed', symptom: 'spec.replicas: OperatorFailed' },
  { bug: 'create-only', point: 'Set spec.logLevel to "debug"', check: 'UpdateDiffers', symptom: 'ConfigMap default/demo: data.logLevel' },
  {
    bug: 'sticky-labels',
    point: 'Set spec.labels to {"example.com/explored":"one"}',
    check: 'NotReverted',
    symptom: 'ConfigMap default/demo: metadata.labels.example.com/explored',
  },
  { bug: 'leftover', point: 'Set spec.metrics.enabled to true', check: 'NotReverted', symptom: 'Service default/demo: extra' },
  { bug: 'zero-as-unset', sample: 'pods', point: 'Set spec.replicas to 0', check: 'ZeroIgnored', symptom: 'spec.replicas: ZeroIgnored' },
  {
    bug: 'waits-for-ready',
    sample: 'pods',
    point: rollback,
    check: 'NotRecovered',
    symptom: 'StatefulSet default/demo: spec.template.spec.containers.0.image',
  },
]

/** Returns a function that tests the point with a description. Points go through JSON, as in a plan file. */
async function start(t, bugs, { repairTimeoutMs = 150, learned = {} } = {}) {
  const command = [interpreter, '-S', join(dir, 'gadget.py'), ...bugs]
  const settings = resolveSettings({
    command,
    sample: samples.plain,
    manifests: join(dir, 'crd.yaml'),
    settleMs: 160,
    recoveryMs: 150,
    repairTimeoutMs,
  })
  const testbed = await openTestbed(settings, createSystemClock())
  t.teardown(() => testbed.cluster.stop())
  const [explorers, planned] = [{}, {}]
  for (const [name, object] of Object.entries(samples)) {
    learned[name] ??= { settleMs: settings.settleMs, timer: new RepairTimer(settings), ofSample: new SharedBaseline() }
    explorers[name] = new Explorer(testbed, await readSample(object, { readManifests }), learned[name])
  }
  return async (description, sample = 'plain') => {
    planned[sample] ??= await explorers[sample].plans()
    const { plans } = planned[sample]
    return explorers[sample].test(JSON.parse(JSON.stringify(plans.find((plan) => plan.description === description).point)))
  }
}

t.test('planted bugs [filter: update-trace, refused-update]', { ...needsPython }, async (t) => {
  const test = await start(
    t,
    planted.map(({ bug }) => bug),
  )
  for (const { bug, sample, point, check, symptom } of planted) {
    const { outcome, evidence, symptoms, notes } = await test(point, sample)
    t.same([outcome, evidence?.failures.map((one) => one.check), symptoms?.map(keyOf).includes(symptom)], ['failed', [check], true], bug, {
      symptoms,
      notes,
    })
  }
})

t.test('the correct operator', { ...needsPython }, async (t) => {
  const test = await start(t, [])
  const cases = [
    ...planted.map(({ bug, point, sample }) => ({ title: `without ${bug}`, point, sample })),
    { title: "a value that is the operator's default", point: 'Set spec.logLevel to "info"' },
    { title: 'a field that needs its switch', point: 'Set spec.metrics.port to 18081 (with spec.metrics.enabled: true)' },
    { title: 'a field that acts in one mode only', point: 'Set spec.quorum to 2' },
    { title: 'a field that acts on deletion only', point: 'Set spec.keepBackup to true' },
    { title: 'a random password', point: 'Set spec.passwordLength to 9' },
    { title: 'a trigger that the operator clears', point: 'Set spec.triggerBackup to true' },
    { title: 'a claim that is kept', point: 'Set spec.cache to true' },
    {
      title: 'a change that the operator refuses',
      point: 'Set spec.zone to "aa-A"',
      note: /refused a change of spec.zone.*cannot be changed/,
    },
  ]
  for (const { title, point, sample, note } of cases) {
    const { outcome, symptoms, notes } = await test(point, sample)
    t.equal(outcome, 'passed', title, { symptoms, notes })
    if (note) t.match(notes.join('\n'), note)
    if (point === rollback) t.match(notes.join('\n'), /blocked a StatefulSet's rollback/)
  }
})

t.test('a setting in a file that also has a random token', { ...needsPython }, async (t) => {
  const point = 'Set spec.logLevel to "debug"'
  const stale = await (await start(t, ['token-file', 'stale-token-file']))(point)
  t.same([stale.outcome, stale.symptoms?.map(keyOf)], ['failed', ['ConfigMap default/demo: data.conf']])
  t.match(await (await start(t, ['token-file']))(point), { outcome: 'passed' })
})

t.test('a change that is applied on a timer, with a baseline from another cluster', { ...needsPython }, async (t) => {
  const options = { repairTimeoutMs: 60_000, learned: {} }
  const learn = t.capture(Baseline, 'learn', Baseline.learn)
  const [first, second] = [await start(t, ['on-timer'], options), await start(t, ['on-timer'], options)]
  const results = await Promise.all([first('Set spec.greeting to "hello-one"'), second('Set spec.logLevel to "debug"')])
  t.match(results, [{ outcome: 'passed' }, { outcome: 'passed' }])
  t.equal(learn.calls.length, 1)
})

t.test('an update that needs the application is not checked on simulated pods', { ...needsPython }, async (t) => {
  const test = await start(t, ['create-only', 'calls-application', 'sticky-labels'])
  t.match(await test('Set spec.logLevel to "debug"'), { outcome: 'not-reached', notes: [/may need real pods.*set the log level/] })
  t.match(await test('Set spec.labels to {"example.com/explored":"one"}'), { outcome: 'failed' }, 'an error of every pass excuses nothing')
})
