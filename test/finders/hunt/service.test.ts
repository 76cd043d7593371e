/** Hunts on bucket.mjs, an operator that calls an outside service. Each planted bug changes one line of that correct operator. */
import { copyFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { hunt, textReport } from '../../../src/library/hunt.js'
import { base, operators } from './fixtures.js'

t.setTimeout(900_000)
const slow = { timeout: 600_000 }
const create = { apply: { apiVersion: 'example.com/v1', kind: 'Bucket', metadata: { name: 'photos' }, spec: { tags: { team: 'red' } } } }
const change = { patch: 'bucket/photos', merge: { spec: { versioning: true } } }
const outside = {
  ...base,
  command: [process.execPath, join(operators, 'bucket.mjs')],
  manifests: join(operators, 'bucket-crd.yaml'),
  workload: [create],
  service: [process.execPath, join(operators, 'cloud.mjs')],
  check: ['curl', '-s', '{service}/state'],
}
const at = (fault, request, more = {}) => ({
  kind: 'HuntPlan',
  point: { fault, change: 1, request, occurrence: 1, service: true, ...more },
})

/** Writes a copy of bucket.mjs with each edit (a pair of pattern and replacement) applied, and returns the command that runs it. */
function changed(t, ...edits) {
  const folder = t.testdir()
  copyFileSync(join(operators, 'controller.mjs'), join(folder, 'controller.mjs'))
  let source = readFileSync(join(operators, 'bucket.mjs'), 'utf8')
  for (const [line, replacement] of edits) {
    t.match(source, line)
    source = source.replace(line, replacement)
  }
  writeFileSync(join(folder, 'bucket.mjs'), source)
  return [process.execPath, join(folder, 'bucket.mjs')]
}

// The planted bugs, in order. The operator never deletes unused keys, deletes only a bucket whose id is in the status, creates a bucket
// without an idempotency token, treats a failed list as empty, creates a second bucket if it cannot read the first one back, or gives up on
// a slow response.
const keepsKeys = ['  await deleteKeys(remote.id, keyId)\n', '']
const trustsStatus = [' ?? (await ensureBucket(bucket)).id', '']
const noToken = [', clientToken: uid', '']
const hidesErrors = [/`\/buckets\?owner=\$\{uid\}`\)/, '$&.catch(() => ({ items: [] }))']
const readsBack = [
  /return (cloud\('POST', '\/buckets'.*)/,
  `return cloud('GET', '/buckets/' + (await $1).id).catch(() => cloud('POST', '/buckets', { name }))`,
]
const impatient = [
  /await (cloud\('POST', `\/buckets\/\$\{bucketId\}\/keys`.*)/,
  'await Promise.race([$1, new Promise((_, no) => setTimeout(no, 2500, new Error()))])',
]

for (const [title, edits, plan, more] of [
  ['a crash after a call', [keepsKeys], at('crash-after', 'POST /buckets/*/keys')],
  ['a lost response', [keepsKeys], at('lost-response', 'POST /buckets/*/keys')],
  ['a slow response', [keepsKeys, impatient], at('slow-response', 'POST /buckets/*/keys'), { recoveryMs: 3_500 }],
  ['an error of a read', [noToken, hidesErrors], at('api-error', 'GET /buckets', { change: 2, code: 500 }), { workload: [create, change] }],
  ['a stale list after a lost response', [noToken], at('stale-read', 'POST /buckets', { isResponseLost: true })],
  [
    'a deletion while the operator is down',
    [trustsStatus],
    at('crash-after', 'POST /buckets', { through: 3 }),
    { workload: [create, change, { delete: 'bucket/photos' }] },
  ],
  ['a stale read of a new id', [readsBack], at('stale-read', 'POST /buckets')],
])
  t.test(`${title} shows a leak`, slow, async (t) => {
    const result = await hunt({ ...outside, command: changed(t, ...edits), plan, ...more })
    t.equal(result.findings.length, 1, 'one finding', { report: textReport(result) })
    t.match(result.findings[0].differences, [{ type: 'extra' }])
    const subjects = result.findings[0].timeline.flatMap(({ subject }) => subject ?? [])
    t.ok(
      subjects.includes('service POST /buckets') && subjects.includes('update buckets.example.com default/photos'),
      'both kinds of request',
    )
  })

t.test('a finalizer that is not awaited shows a leak', slow, async (t) => {
  const point = { fault: 'crash-before', change: 1, request: 'update buckets.example.com', occurrence: 1, through: 2 }
  const command = changed(t, ['await addFinalizer(bucket)', 'addFinalizer(bucket)'])
  const result = await hunt({ ...outside, command, workload: [create, { delete: 'bucket/photos' }], plan: { kind: 'HuntPlan', point } })
  t.match(textReport(result), /Outside resource .* in buckets leaked/)
})

t.test('the correct operator passes, and crashes between a call and the saving of its result are tested first', slow, async (t) => {
  const result = await hunt({
    ...outside,
    workload: [create, { delete: 'bucket/photos' }],
    jobs: 3,
    faults: ['crash-before', 'crash-after', 'stale-read'],
  })
  t.has(result, { outcome: 'passed', jobs: 3 }, 'passed', { report: textReport(result) })
  const descriptions = result.points.map(({ description }) => description)
  const isInGap = (text) => /^Crash after the service|^Crash before "create secrets/.test(text)
  t.ok(descriptions.findLastIndex(isInGap) < descriptions.findIndex((text) => /^Crash after "|^Stale/.test(text)), descriptions.join('\n'))
  for (const text of ['/buckets" (change 1), until "delete', 'photos" (change 1), until "delete', 'Stale reads after a lost response'])
    t.match(descriptions.join(), text)
  t.match(result.checked.join(), /stale-read \(stale responses: [1-9]/)
  t.notMatch(result.notChecked.join(), 'other servers')
})

t.test("the service's address can come from the workload, and is not compared", slow, async (t) => {
  const command = changed(t, [
    '  await addFinalizer(bucket)',
    '  if (bucket.spec.tags.url !== process.env.SERVICE_URL) process.exit(1)\n$&',
  ])
  const workload = [{ apply: { ...create.apply, spec: { tags: { url: '{service}' } } } }]
  const result = await hunt({ ...outside, command, workload, jobs: 2, faults: ['restart'] })
  t.equal(result.outcome, 'passed', textReport(result))
  t.notMatch(result.varying.join(), 'url')
})

t.test('an operator that never retries gets a finding that states how long hunt waited', slow, async (t) => {
  const command = changed(t, ['setTimeout(enqueue, retryMs, name)', ''])
  const result = await hunt({ ...outside, command, plan: at('api-error', 'POST /buckets/*/keys', { code: 500 }) })
  t.match(result.findings, [{ failures: [{ check: 'NoRetry', message: /"POST \/buckets\/.*\/keys" failed.* within 600 ms/ }] }])
  t.notMatch(result.findings[0].symptoms.join(), 'NoRetry')
})

t.test('a hunt that cannot test the service rejects with the reason', slow, async (t) => {
  const plan = at('crash-after', 'POST /buckets')
  const elsewhere = changed(t, [/await addFinalizer\(bucket\)/, 'return addFinalizer(bucket)'])
  await t.rejects(hunt({ ...outside, command: elsewhere }), { code: 'NoWrites', message: /made no call to the service/ })
  await t.rejects(hunt({ ...outside, service: undefined, faults: ['stale-read'] }), { code: 'InvalidOption' })
  await t.rejects(hunt({ ...outside, service: undefined, plan }), { code: 'InvalidPlan', message: /needs --service/ })
  await t.rejects(hunt({ ...outside, plan: at('conflict', 'POST /buckets') }), { code: 'InvalidPlan' })
  await t.rejects(hunt({ ...outside, plan, check: ['head', '-c', '2000000', '/dev/zero'] }), { code: 'CheckFailed', message: /1 MiB/ })
})

t.test('a hunt stops if the service refuses a write without faults, and saves no runs to reuse', slow, async (t) => {
  const command = changed(t, ['/tags`, { tags })', '/tags`, {}).catch(() => {})'])
  const options = { ...outside, command, faults: ['restart'], learning: join(dirname(command[1]), 'learning') }
  const result = await hunt(options)
  t.match(result, { outcome: 'inconclusive', points: [{ outcome: 'skipped' }], failuresWithoutFaults: [{ check: 'NoRefusedWrites' }] })
  t.match(
    textReport(result),
    /^Inconclusive: .*"PUT .buckets.<secret>.tags" was always refused with 400 .*tags is missing.*--ignore NoRefusedWrites/,
  )
  t.notMatch(textReport(result), '--resume')
  t.notOk(existsSync(options.learning))
})

t.test('a leak at the end of a long line is found, beside a warning on stderr', slow, async (t) => {
  const check = ['/bin/sh', '-c', `echo old version >&2; printf '%3000s'; curl -s $SERVICE_URL/state`]
  const result = await hunt({ ...outside, check, command: changed(t, keepsKeys), plan: at('crash-after', 'POST /buckets/*/keys') })
  t.match(result.findings, [{ differences: [{ type: 'extra' }] }])
})
