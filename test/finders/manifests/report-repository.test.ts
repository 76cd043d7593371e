/** The SARIF log and the GitHub annotations of a check of manifests, and one finding for several applications in every report. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { writeReports } from '../../../src/cli/commands/check-reports.js'
import { combine } from '../../../src/finders/manifests/gitops/combine.js'
import { manifestAnnotations } from '../../../src/finders/manifests/report/annotations.js'
import { manifestReportHtml, manifestReportJunit, manifestReportText } from '../../../src/finders/manifests/report/formats.js'
import { manifestReportSarif } from '../../../src/finders/manifests/report/sarif.js'
import type { ManifestFinding, ManifestResult } from '../../../src/finders/manifests/types.js'

const finding = (name: string, fields: Partial<ManifestFinding> = {}): ManifestFinding => ({
  id: `${fields.rule ?? 'refused'}/shop/deployment/${name}`,
  rule: 'refused',
  message: 'It is refused',
  object: { kind: 'Deployment', namespace: 'shop', name },
  field: 'spec',
  location: { file: `/repo/${name}.yaml`, line: 7 },
  remedy: 'Change it',
  ...{ story: [], seeds: ['1'], replay: { seed: '1', seeds: 1 }, timeline: 0, workloads: [] },
  ...fields,
})
const empty = { findings: [], notes: [], assumed: [], accepted: [], checked: [], notChecked: [], timelines: [], workloads: [], seeds: [] }
const result = (fields: Partial<ManifestResult>): ManifestResult => ({
  ...empty,
  outcome: 'failed',
  nodes: 3,
  zones: 3,
  troupeVersion: '9.0.0',
  ...fields,
})
const options = { root: (file: string) => (file.startsWith('/repo/') ? file.slice(6) : undefined) }
const runOf = (given: ManifestResult) => JSON.parse(manifestReportSarif(given, options)).runs[0]
const headsOf = (given: ManifestResult) => manifestAnnotations(given, options).match(/^::.*?::/gm)

t.test('accepted findings, findings in the base and notes are not reported as errors', async (t) => {
  const given = result({
    findings: [finding('a'), finding('b', { accepted: 'Known\n' }), finding('c', { isInBase: true })],
    notes: [finding('d', { rule: 'single-replica' }), finding('e', { rule: 'bare-pod' }), finding('f', { rule: 'single-replica' })],
  })
  const { results, tool, invocations } = runOf(given)
  t.strictSame(
    results.map(({ ruleIndex, level, baselineState }) => [tool.driver.rules[ruleIndex].id, level, baselineState]),
    [
      ['refused', 'error', 'new'],
      ['refused', 'warning', 'unchanged'],
      ['bare-pod', 'note', 'new'],
      ['single-replica', 'note', 'new'],
    ],
  )
  t.match(invocations[0].toolExecutionNotifications, [{ message: { text: 'Accepted: refused/shop/deployment/b (Known)' } }])
  t.match(results[3].message.text, /^2 workloads have one replica/)
  t.strictSame(headsOf(given), [
    '::error file=a.yaml,line=7,title=Troupe%3A refused::',
    '::notice file=c.yaml,line=7,title=Troupe%3A refused (also in the base)::',
    '::notice file=e.yaml,line=7,title=Troupe%3A bare-pod::',
    '::notice file=d.yaml,line=7,title=Troupe%3A single-replica::',
  ])
})

t.test('a finding in rendered output points to its source line, never to a line of the output', async (t) => {
  const rendered = { file: '/repo/t.yaml', line: 900, renderedBy: 'helm' } as const
  const locations = [
    { ...rendered, sourceLine: 4 },
    { ...rendered, sourceFile: '/repo/Chart.yaml', sourceLine: 5 },
    rendered,
    { file: '<text>', line: 3 },
  ]
  const given = result({ findings: locations.map((location) => finding('a', { location })) })
  t.strictSame(
    runOf(given).results.map(({ locations: [{ physicalLocation: at }] }) => `${at.artifactLocation.uri}:${at.region?.startLine}`),
    ['t.yaml:4', 'Chart.yaml:5', 't.yaml:1', '.:undefined'],
  )
  t.strictSame(
    headsOf(given).map((head) => head.replace(/title=.*/, '')),
    ['::error file=t.yaml,line=4,', '::error file=Chart.yaml,line=5,', '::error file=t.yaml,', '::error '],
  )
})

t.test('findings on one line, or with one id in two applications, get different fingerprints', async (t) => {
  const findings = [finding('a', { application: 'x' }), finding('a', { application: 'y', field: 'metadata' }), finding('b')]
  const key = (application: string) => `${application}:refused/shop/deployment/a`
  t.strictSame(
    runOf(result({ findings })).results.map((one) => one.partialFingerprints),
    [
      { 'troupeFindingId/v1': key('x'), primaryLocationLineHash: key('x') },
      { 'troupeFindingId/v1': key('y'), primaryLocationLineHash: key('y') },
      { 'troupeFindingId/v1': 'refused/shop/deployment/b' },
    ],
  )
})

t.test('special characters in a message or file name are escaped', async (t) => {
  const location = { file: '/repo/a b/c,d:%#\n.yaml', line: 1 }
  const given = result({ findings: [finding('a', { location, message: '100%0A\r\n::warning::[a](b) {0}\u001b' })] })
  t.equal(
    manifestAnnotations(given, options),
    '::error file=a b/c%2Cd%3A%25#%0A.yaml,line=1,title=Troupe%3A refused::100%250A ::warning::[a](b) {0}\ufffd' +
      '%0AObject: Deployment shop/a, spec%0ARemedy: Change it%0AId: refused/shop/deployment/a\n',
  )
  const [{ message, locations }] = runOf(given).results
  t.equal(message.text.split('\n')[0], '100%0A ::warning::\\[a\\](b) {{0}}\ufffd')
  t.equal(locations[0].physicalLocation.artifactLocation.uri, 'a%20b/c%2Cd%3A%25%23%0A.yaml')
})

t.test('an inconclusive check does not look like a pass', async (t) => {
  const given = result({ outcome: 'inconclusive', notChecked: ['no pod ran'] })
  const text = 'The check was inconclusive.\nNot checked: no pod ran'
  t.strictSame(runOf(given).invocations, [
    { executionSuccessful: false, toolExecutionNotifications: [{ level: 'error', message: { text } }] },
  ])
  t.equal(manifestAnnotations(given, options), `::error title=Troupe%3A inconclusive::${text.replace('\n', '%0A')}\n`)
  t.equal(manifestAnnotations(result({ outcome: 'passed' }), options), '')
})

t.test('annotations stay within the ten of each level that GitHub keeps, and count the rest', async (t) => {
  const many = (length, fields = {}) => Array.from({ length }, (_, i) => finding(`n${i}`, fields))
  t.equal(headsOf(result({ findings: many(10) })).filter((head) => head.includes('file=')).length, 10)
  const heads = headsOf(result({ findings: many(11), notes: many(14, { rule: 'bare-pod' }) }))
  t.strictSame(
    [heads.length, heads[9], heads[19]],
    [20, '::error title=Troupe%3A 2 more findings::', '::notice title=Troupe%3A 5 more notes or earlier findings::'],
  )
})

const shared = (application, fields = {}) =>
  finding(application, { application, message: `${application} is refused`, location: { file: '/repo/shared.yaml', line: 7 }, ...fields })
const applicationsIn = (...findings) => manifestReportText(result({ findings })).match(/(?<=^ {2}In: +)\S.*/gm)

t.test('one line that breaks several applications is one finding in every report, with their names and ids', async (t) => {
  const given = result({ findings: ['one', 'two', 'three'].map((name) => shared(name)) })
  const reports = {
    text: manifestReportText(given),
    html: manifestReportHtml(given),
    junit: manifestReportJunit(given),
    sarif: manifestReportSarif(given, options),
    annotations: manifestAnnotations(given, options),
  }
  for (const [name, report] of Object.entries(reports)) {
    t.equal(report.match(/Change it/g).length, 1, name)
    t.match(report, /one, two, three.*deployment\/one.*deployment\/two.*deployment\/three/s, name)
  }
  t.match(reports.text, 'failed (1 finding,')
})

t.test('findings are merged only if they have one cause and one status', async (t) => {
  const at = (line) => ({ location: { file: '/repo/shared.yaml', line } })
  t.strictSame(applicationsIn(shared('a'), shared('b', at(8)), shared('c', { rule: 'never-ready' }), shared('d')), ['a, d', 'b', 'c'])
  t.strictSame(applicationsIn(shared('a', { accepted: 'Known' }), shared('b'), shared('c', { isInBase: true }), shared('d')), ['b, d'])
  t.strictSame(applicationsIn(shared('a'), shared('a', { id: 'other' }), shared('b')), ['a, b', 'a'])
  const whole = [shared('a', { field: '' }), shared('b', { field: '', message: 'b exceeds a quota' }), shared('c', { field: '' })]
  t.strictSame(applicationsIn(...whole), ['a, c', 'b'])
})

t.test('a finding in an object that several applications deploy names them all', async (t) => {
  const applicationOf = (name, fields = {}) => ({
    name,
    status: 'failed',
    result: result({ findings: [finding('web', { application: name, ...fields })] }),
  })
  const applications = [applicationOf('a', { isInBase: true }), applicationOf('b'), applicationOf('c')]
  t.strictSame(applicationsIn(...combine({ applications, accepted: [], assumed: [], obligations: [] }).findings), ['b, c'])
})

t.test('a finding in a symbolic link is reported in its target', { skip: process.platform === 'win32' && 'it needs links' }, async (t) => {
  const root = t.testdir({ '.git': { HEAD: '' }, base: { 'web.yaml': '' }, 'link.yaml': t.fixture('symlink', 'base/web.yaml') })
  const sarif = join(root, 'out.sarif')
  await writeReports({ sarif }, result({ findings: [finding('a', { location: { file: join(root, 'link.yaml'), line: 1 } })] }), {})
  t.equal(JSON.parse(readFileSync(sarif, 'utf8')).runs[0].results[0].locations[0].physicalLocation.artifactLocation.uri, 'base/web.yaml')
})
