import t from 'tap'
import { htmlReport, hunt, junitReport } from '../../../src/library/hunt.js'
import { base } from './fixtures.js'

const entry = { id: 'drift-0123456789ab', reason: 'Known' }
const planOf = (point) => ({ plan: { kind: 'HuntPlan', point } })

for (const [options, code, message] of [
  [{ command: 'operator' }, 'InvalidOption', /command must be a list/],
  [{ budget: 5 }, 'InvalidOption', /unknown option "budget"/],
  [{ settleMs: 0 }, 'InvalidOption', /settleMs must be/],
  [{ faults: ['crash'] }, 'InvalidOption', /crash-after/],
  [{ ignore: ['status.count'] }, 'InvalidOption', /Kind:field/],
  [{ cluster: { dataDir: 'data' } }, 'InvalidOption', /dataDir/],
  [{ workload: 'absent.yaml' }, 'FileUnusable', /absent.yaml/],
  [{ workload: base.manifests }, 'InvalidWorkload', /expected a list/],
  [{ workload: [{ wait: 'pod/a', until: 'Ready' }] }, 'InvalidWorkload', /step 1 .* found {until, wait}/],
  [{ workload: [{ delete: 'pod/a', timeout: 'soon' }] }, 'InvalidWorkload', /timeout must be/],
  [planOf({ fault: 'conflict', change: 1 }), 'InvalidPlan', /point.request is missing/],
  [planOf({ fault: 'stale-view', change: 1, resources: 'all', code: 500 }), 'InvalidPlan', /code is not a field/],
  [
    planOf({ fault: 'api-error', change: 1, request: 'get pods', occurrence: 1, code: 404 }),
    'InvalidPlan',
    /point.code is missing or invalid/,
  ],
  [{ plan: { kind: 'HuntPlan', point: { fault: 'restart', change: 1 }, morePoints: [{}] } }, 'InvalidPlan', /morePoints\[0\].fault/],
  [{ ...planOf({ fault: 'restart', change: 1 }), random: 5 }, 'InvalidOption', /plan and random cannot/],
  [{ workload: undefined }, 'InvalidOption', /workload or sample is required/],
  [{ project: 'absent' }, 'InvalidOption', /"absent" is not a kubebuilder project/],
  [{ allowPartial: true }, 'InvalidOption', /allowPartial needs a budget/],
  [{ accepted: 'absent.yaml' }, 'FileUnusable', /absent.yaml/],
  [{ accepted: base.manifests }, 'FileUnusable', /crd.yaml": expected a list/],
  [{ accepted: [{ id: entry.id }] }, 'InvalidOption', /entry 1: reason /],
  [{ accepted: [{ ...entry, reason: ' ' }] }, 'InvalidOption', /reason must be a text/],
  [{ accepted: [{ ...entry, id: 'drift-*' }] }, 'InvalidOption', /id must be a finding's id/],
  [{ accepted: [{ ...entry, until: 'May' }] }, 'InvalidOption', /entry 1: unknown field "until"/],
  [{ accepted: [{ ...entry, fault: 'restart' }] }, 'InvalidOption', /must be one of drift/],
  [{ accepted: [entry, entry] }, 'InvalidOption', /appears twice/],
  [{ shard: '3/2' }, 'InvalidOption', /shard must be I\/N/],
  [{ jobs: 17 }, 'InvalidOption', /jobs must be/],
  [{ jobs: 2, reset: ['true'] }, 'InvalidOption', /must contain {job}/],
  [{ installTimeoutMs: 5 }, 'InvalidOption', /installTimeoutMs needs a chart/],
  [{ seed: 3 }, 'InvalidOption', /seed needs random/],
  [{ fields: ['spec.a'] }, 'InvalidOption', /fields needs explore/],
  [{ allowDrift: ['secret'] }, 'InvalidOption', /Kind\/NAME/],
  [{ allowDrift: ['Secret'], faults: ['restart'] }, 'InvalidOption', /needs the drift fault/],
  [{ resume: 'absent.json' }, 'FileUnusable', /absent.json/],
  [{ resume: { points: [null] } }, 'InvalidOption', /not the result of a hunt/],
])
  await t.rejects(hunt({ ...base, command: ['true'], ...options }), { code, message }, String(message))

t.test("the HTML and JUnit reports escape the operator's text", async (t) => {
  const x = '<script>'
  const differences = [{ object: x, type: 'changed', fields: [{ path: x, expected: x, actual: x }] }]
  const timeline = [{ atMs: 0, source: 'fault', message: x }]
  const findings = [{ description: x, differences, failures: [{ check: x, message: x }], timeline, output: [x], plan: { x } }]
  const points = [{ fault: 'conflict', outcome: 'unconfirmed', description: x, symptoms: [x] }]
  const html = htmlReport({ outcome: 'failed', command: [x], findings, points, varying: [x], notes: [x], durationMs: 1 })
  t.notMatch(html, x)
  t.match(html, '&lt;script&gt;')
  const failed = { ...points[0], outcome: 'failed', finding: 1 }
  const xml = junitReport({
    outcome: 'failed',
    command: [x],
    varying: [],
    findings,
    points: [...points, failed],
    checked: [x],
    notes: [x],
    durationMs: 1,
  })
  t.notMatch(xml, x)
  t.match(xml, 'tests="3" failures="2" errors="1"')
})
