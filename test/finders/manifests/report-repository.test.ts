/** The SARIF log and the GitHub annotations of a check of manifests. */
import t from 'tap'
import { manifestAnnotations } from '../../../src/finders/manifests/report/annotations.js'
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
  const { results, tool } = runOf(given)
  t.strictSame(
    results.map(({ ruleIndex, level, baselineState, suppressions }) => [
      tool.driver.rules[ruleIndex].id,
      level,
      baselineState,
      suppressions,
    ]),
    [
      ['refused', 'error', 'new', []],
      ['refused', 'note', 'new', [{ kind: 'external', status: 'accepted', justification: 'Known' }]],
      ['refused', 'warning', 'unchanged', []],
      ['bare-pod', 'note', 'new', []],
      ['single-replica', 'note', 'new', []],
    ],
  )
  t.match(results[4].message.text, /^2 workloads have one replica/)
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
  const findings = [finding('a', { application: 'x' }), finding('a', { application: 'y' }), finding('b')]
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
