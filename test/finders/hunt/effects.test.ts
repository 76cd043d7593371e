/**
 * Each fault twice against a controller-runtime operator: with something to act on, where its Reconcile must see it, and with nothing,
 * where the point must not pass.
 */
import { execFile, spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { createSystemClock } from '../../../src/base/platform/system-clock.js'
import { Budget } from '../../../src/faults/verdicts/search/budget.js'
import { openTestbed } from '../../../src/finders/hunt/drivers/testbed.js'
import { faults } from '../../../src/finders/hunt/faults/catalog.js'
import { resolveSettings } from '../../../src/finders/hunt/options.js'
import { textReport } from '../../../src/finders/hunt/report/formats.js'
import { Job } from '../../../src/finders/hunt/search/job.js'
import { HuntJobs } from '../../../src/finders/hunt/search/jobs.js'
import { Search } from '../../../src/finders/hunt/search/search.js'
import { outcomeByEffects } from '../../../src/finders/hunt/search/tester.js'
import { readWorkload } from '../../../src/finders/hunt/workload.js'
import { base, operators, widget } from './fixtures.js'

// The first build compiles client-go.
const timeout = 1_200_000
t.setTimeout(timeout)
const go = process.env.TROUPE_GO ?? 'go'
const inModule = { cwd: join(operators, 'witness'), env: { ...process.env, CGO_ENABLED: '0' } }
const skip = spawnSync(go, ['list', '-m'], inModule).status !== 0 && 'Go 1.27 or newer is missing: https://go.dev/dl'

async function buildWitness(dir: string): Promise<string> {
  const program = join(dir, 'witness')
  await promisify(execFile)(go, ['build', '-buildvcs=false', '-gcflags=all=-dwarf=false', '-ldflags=-s -w', '-o', program], inModule)
  return program
}

/** The operator's label selector hides change 1. */
const steps = [
  { apply: { ...widget, metadata: { name: 'other' } } },
  { apply: { ...widget, metadata: { name: 'demo', labels: { watched: 'yes' } } } },
  { patch: 'widget/demo', merge: { spec: { size: 2 } } },
]
const create = { change: 2, request: 'create secrets', occurrence: 1 }
const update = { change: 3, request: 'update secrets', occurrence: 1 }

/** A point, what the operator prints under it, and the fields that leave it with nothing to act on. */
const rows = {
  'crash-after': [create, /^(?!.*created).*creating the secret.*generation 1 after 0/s, { change: 1 }],
  'crash-before': [create, /creating the secret.*generation 1 after 0.*creating.*created/s, { change: 1 }],
  'lost-response': [create, /^(?!.*created).*error \(\): Post /s, { change: 1 }],
  'slow-response': [create, /response after (1[5-9]\d|[2-9]\d\d|\d{4,}) ms, already cached: true/, { change: 1 }],
  conflict: [update, /error \(Conflict\)/, { change: 2, request: 'patch secrets' }],
  'stale-view': [{ change: 3, resources: 'changed', view: 'before' }, /generation 1 after 0, stored is 2/, { view: 'after' }],
  'missed-event': [{ change: 2, through: 3 }, /generation 2 after 0/, { change: 1, through: 1 }],
  'api-error': [{ ...create, code: 429 }, /error \(TooManyRequests\)/, { change: 1 }],
  'lagging-cache': [{ ...create, resource: 'secrets' }, /(error \(AlreadyExists\).*){3}/s, { ...update, resource: 'configmaps' }],
  drift: [{ change: 2, object: 'Secret default/demo', field: 'data.generation' }, /updating the secret from 1-edited/, { change: 1 }],
  'early-change': [create, /created the secret for 1, stored is 2/, update],
  'unready-pods': [{ change: 2 }, /unscheduled at generation 2/, { change: 3 }],
  restart: [{ change: 2 }, /created.*generation \d after 0/s, { change: 4 }],
  'hand-over': [{ change: 3 }, /\[(\d)\] generation.*\[(?!\1)\d\] generation/s, { change: 4 }],
  'deposed-leader': [{ change: 3 }, /stopped: leader election lost/, { change: 4 }],
}
/** A slow machine can show the operator the same without a fault. */
const alsoByChance = ['slow-response', 'conflict', 'lagging-cache']

/** The operator has no outside service and deletes nothing. These faults are in service.test.ts and late-collection.test.ts. */
const elsewhere = ['stale-read', 'late-collection']

t.same([...Object.keys(rows), ...elsewhere].sort(), Object.keys(faults).sort(), 'every fault has a row')

t.test('on one testbed', { skip, timeout }, async (t) => {
  const command = [await buildWitness(t.testdir())]
  const chosen = ['missed-event', 'drift']
  const settings = resolveSettings({
    command,
    manifests: base.manifests,
    workload: steps,
    replicas: 2,
    jobs: 1,
    faults: chosen,
    allowDrift: ['*'],
    settleMs: 160,
    recoveryMs: 500,
  })
  const clock = createSystemClock()
  const workload = await readWorkload(steps, { readManifests: (objects) => objects })
  const jobs = new HuntJobs({
    settings,
    openTestbed: async () => ({ ...(await openTestbed(settings, clock)), workload }),
    createJob: (testbed, baseline) => new Job(testbed, baseline, undefined),
  })
  t.teardown(() => jobs.close())

  const budget = new Budget(clock, Number.POSITIVE_INFINITY)
  t.teardown(() => budget.stop())
  const result = await new Search(jobs, { settings, clock, budget, accepted: [], choices: [] }).run()
  const [job] = jobs.all
  t.same(
    result.points.map(({ outcome }) => outcome),
    ['passed', 'passed', 'passed'],
    'a candidate without an effect is no point',
  )
  t.match(
    textReport(result, { verbose: true }),
    /missed-event \(events withheld: \d+\).*\nNot checked: .*\(change 1\): no events withheld/s,
  )
  t.match(result, { outcome: 'inconclusive', notChecked: [/^The fault drift has nothing to act on/] })

  async function check(title, plan, seen, expected) {
    // As when a finding is confirmed, the operator gets time for client-go's back-off.
    const run = await job.runner.attempt(plan, { isPatient: expected === 'passed', isNew: () => true })
    const found = [job.runner.baseline.symptoms(run), outcomeByEffects(run).outcome, seen?.test(run.output.join('\n')) ?? false]
    t.same(found, [[], expected, expected === 'passed'], title, { output: run.output })
    return run
  }
  for (const [fault, [point, seen, idle]] of Object.entries(rows)) {
    await check(`${fault} acts`, { point: { fault, ...point } }, seen, 'passed')
    await check(
      `${fault} has nothing to act on`,
      { point: { fault, ...point, ...idle } },
      alsoByChance.includes(fault) ? undefined : seen,
      'not-reached',
    )
  }
  const read = { change: 3, request: 'get widgets.example.com', occurrence: 1 }
  for (const [place, code, reason] of [
    [read, 429, /TooManyRequests/],
    [read, 500, /InternalError/],
    [update, 503, /ServiceUnavailable/],
  ]) {
    const { effects, output } = await check(
      `${code} on ${place.request}`,
      { point: { fault: 'api-error', ...place, code } },
      reason,
      'passed',
    )
    t.equal(output.filter((line) => reason.test(line)).length, effects[0].measured, 'Reconcile saw each error that was counted')
  }
  const onInformer = { fault: 'api-error', change: 0, request: 'watch secrets', occurrence: 1, code: 429 }
  const { timeline } = await check('an informer absorbs an error', { point: onInformer }, /TooManyRequests/, 'not-reached')
  t.ok(timeline.some(({ message }) => message === 'watch secrets: 429'))
  const morePoints = [{ fault: 'restart', change: 4 }]
  await check('a plan needs each of its points', { point: { fault: 'conflict', ...update }, morePoints }, rows.restart[1], 'not-reached')
})
