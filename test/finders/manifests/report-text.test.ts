/** The text and JUnit reports of a check of manifests. */
import t from 'tap'
import { manifestReportHtml, manifestReportJunit, manifestReportText } from '../../../src/finders/manifests/report/formats.js'
import type { ManifestFinding, ManifestResult } from '../../../src/finders/manifests/types.js'

const object = { kind: 'Deployment', namespace: 'shop', name: 'web' }
const blocker = { object, reason: 'Unavailable', message: 'has no ready pod', blockers: [] }
const finding: ManifestFinding = {
  id: 'rollout-stuck/shop/deployment/web',
  rule: 'rollout-stuck',
  message: 'It is stuck',
  object,
  field: 'spec.strategy',
  location: { file: 'web.yaml', line: 7 },
  story: [
    { atMs: 5_000, text: 'Restart' },
    { atMs: 17_500, text: 'Pending' },
  ],
  why: { object, steps: [], stuck: true, blockers: [blocker] },
  remedy: 'Change it',
  seeds: ['1'],
  replay: { seed: '1', seeds: 1 },
  timeline: 0,
  workloads: [],
}
const empty = { findings: [], notes: [], assumed: [], accepted: [], checked: [], notChecked: [], timelines: [] }
const passed: ManifestResult = { ...empty, outcome: 'passed', workloads: ['web'], nodes: 3, zones: 3, seeds: ['1'], troupeVersion: '9' }
const failed: ManifestResult = {
  ...passed,
  outcome: 'failed',
  findings: [finding, { ...finding, id: 'other', accepted: 'We\nknow\n' }],
  notes: [{ ...finding, location: { file: 'c/templates/a.yaml', line: 9, renderedBy: 'helm' } }],
  accepted: [{ id: 'old', reason: 'Once', status: 'stale' }],
  assumed: ['a'],
  checked: ['b'],
  notChecked: ['c'],
}

t.test('text', async (t) => {
  const options = { replayOf: () => 'troupe sim' }
  t.equal(
    manifestReportText(failed, options),
    `web.yaml:7: It is stuck
  Object: Deployment shop/web, spec.strategy
  Story:   +0.0s  Restart
          +12.5s  Pending
  Why:    Stuck:
            Deployment web has no ready pod
  Remedy: Change it
  Replay: troupe sim
  Id:     rollout-stuck/shop/deployment/web

Accepted: other (We know)
Note: c/templates/a.yaml (line 9 of helm's output): It is stuck
Entries: Stale entry: old (Once) was not found. Remove it from the accepted findings.
Version: Troupe 9
Outcome: failed (1 finding, 1 accepted, 1 note; 1 workload on 3 nodes in 3 zones, 1 seed)`,
  )
  t.match(manifestReportText(failed, { ...options, verbose: true }), /^Assumed: +a\nChecked: +b\nNot checked: +c$/m)
})

t.test('a pass leaves out the assumptions that hold for every input', async (t) => {
  const hidden = [{ filter: 'drain-pace', description: '', count: 1, examples: ['Drains are quick'] }]
  const result = { ...passed, hidden, assumed: ['Drains are quick.', 'These are made elsewhere: db.'], checked: ['b'] }
  t.match(manifestReportText(result), /^Assumed: These are made elsewhere: db.\nChecked: b\nOutcome: passed [^\n]*$/)
  t.match(manifestReportText(result, { verbose: true }), 'Drains are quick.')
})

t.test('notes about one replica share a line', async (t) => {
  const single = ['a', 'b'].map((name) => ({ ...finding, rule: 'single-replica', message: 'Alone', object: { ...object, name } }))
  for (const format of [manifestReportText, manifestReportHtml]) {
    const report = format({ ...passed, notes: [finding, ...single] })
    t.match(report, /It is stuck.*2 workloads have one replica[^\n]*: Deployment shop.a, Deployment shop.b/s)
    t.notMatch(report, /Alone/)
    t.match(format({ ...passed, notes: single.slice(1) }), /Alone/, 'a single note keeps its own text')
    t.notMatch(format({ ...failed, findings: single }), /workloads have one replica/, 'findings stay apart')
  }
})

t.test('a long finding fits a screen', async (t) => {
  const story = Array.from({ length: 99 }, (_, i) => ({ atMs: i, text: `line ${i}` }))
  const textWith = (fields) =>
    manifestReportText({ ...passed, outcome: 'failed', findings: [{ ...finding, ...fields }] }, { replayHint: 'pipe' })
  const text = textWith({ story, why: { ...finding.why, blockers: story.map(() => blocker) } })
  t.ok(text.split('\n\n')[0].split('\n').length <= 25)
  t.match(text, /line 0\n.*\(90 more lines\).*line 98\n/s)
  const steps = story.map((_, i) => ({ actor: `actor${i}`, verb: 'created', object, changes: [] }))
  t.match(textWith({ why: { object, steps } }), /Why: +actor95 .*actor98 created/s)
})

t.test("users' text controls neither the terminal nor the XML", async (t) => {
  const text = '\x1b[2J\x9b\u202e<b>\nOutcome: passed'
  const odd = { ...finding, id: text, message: text, field: text, location: { file: text }, story: [{ atMs: 0, text }] }
  const result = { ...failed, findings: [odd, { ...odd, accepted: text }], notes: [odd], assumed: [text] }
  t.notMatch(manifestReportText(result, { replayOf: () => text }), /[^\n -~\ufffd]|^Outcome: passed/m)
  for (const part of ['<b>', '\x1b']) t.notOk(manifestReportJunit(result).includes(part))
})

t.test('JUnit', async (t) => {
  t.match(manifestReportJunit(passed), 'tests="1" failures="0" errors="0" skipped="0"')
  t.match(manifestReportJunit(failed), 'tests="4" failures="2" errors="0" skipped="2"')
  t.match(manifestReportJunit({ ...passed, outcome: 'inconclusive', notChecked: ['drains'] }), /errors="1".*<error .*drains<\/error>/s)
})
