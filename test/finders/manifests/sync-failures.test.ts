/** What Flux or Argo CD cannot build is a finding with a place. What the check cannot know is inconclusive. */
import t from 'tap'
import { application, configMap, echoChart, kustomization, object } from './gitops-samples.js'
import { checkChange } from './pull-requests.js'
import { needs } from './samples.js'

const options = { skip: needs('helm').skip || needs('kubectl').skip }
t.setTimeout(600_000)

const base = {
  'cluster/web.yaml': kustomization('web', 'web'),
  'web/kustomization.yaml': 'resources:\n  - a.yaml\n  - ../shared\n',
  'web/a.yaml': configMap('a', {}),
  'shared/kustomization.yaml': '# b.yaml\nresources: [b.yaml]\n',
  'shared/b.yaml': configMap('b', {}),
}

t.test("a mistake in the repository's own files is a finding at its line", options, async (t) => {
  const changes = {
    'web/kustomization.yaml:2': { 'web/a.yaml': null },
    'web/kustomization.yaml:3': { 'shared/kustomization.yaml': null },
    'shared/kustomization.yaml:2': { 'shared/b.yaml': null },
    'shared/kustomization.yaml:3': { 'shared/kustomization.yaml': 'resources: [b.yaml]\n\nnamePerfix: a\n' },
    'shared/kustomization.yaml:4': {
      'shared/kustomization.yaml': 'resources: [b.yaml]\npatches:\n  - target: {kind: ConfigMap}\n    path: none.yaml\n',
    },
    'shared/b.yaml:4': { 'shared/b.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: b}\ndata: a: b\n' },
    'cluster/web.yaml:8': { 'cluster/web.yaml': kustomization('web', 'wbe') },
  }
  for (const [place, change] of Object.entries(changes)) t.same((await checkChange(t, base, change)).found, [`sync-failed ${place}`], place)
  const chart = { 'argo/a.yaml': application('web', { path: 'chart' }), ...echoChart('chart') }
  t.same((await checkChange(t, chart, { 'chart/templates/b.yaml': '\n{{ .Values.no.field }}\n' })).found, [
    'sync-failed chart/templates/b.yaml:2',
  ])
})

t.test('an application that stays unbuilt never passes', options, async (t) => {
  const broken = { ...base, 'web/kustomization.yaml': 'resources: [a.yaml, none.yaml]\n' }
  t.match(await checkChange(t, broken, { 'web/a.yaml': configMap('a', { new: '' }) }), {
    outcome: 'inconclusive',
    findings: [{ isInBase: true }],
  })
  const { findings, applications } = await checkChange(t, broken)
  t.equal(applications.find(({ status }) => status === 'failed').checked, undefined, 'it does not count as checked')
  const accepted = [{ id: findings[0].id, reason: 'later' }]
  t.match(await checkChange(t, broken, undefined, { accepted }), { outcome: 'inconclusive', findings: [{ accepted: 'later' }] })
})

t.test('what the check cannot see is inconclusive, and no finding', options, async (t) => {
  const fromTag = (path, targetRevision) => ({
    'argo/a.yaml': application('web', { path, targetRevision }),
    'web/a.yaml': configMap('a', {}),
  })
  const results = {
    'missing from a submodule': await checkChange(t, base, { '.gitmodules': '[submodule "a"]\n\tpath = shared\n', 'shared/b.yaml': null }),
    'the check is offline': await checkChange(t, base, { 'web/kustomization.yaml': 'resources: [http://127.0.0.1:1/a.yaml]\n' }),
    'it builds to no objects': await checkChange(t, base, { 'web/kustomization.yaml': 'resources: []\n' }),
    'does not exist in the checked files': await checkChange(t, fromTag('old', 'v1')),
    'its source is now v2': await checkChange(t, fromTag('web', 'v1'), fromTag('web', 'v2')),
  }
  for (const [said, result] of Object.entries(results))
    t.match({ ...result, count: result.findings.length }, { outcome: 'inconclusive', said, count: 0 }, said)
})

t.test('a namespace is assumed only without evidence against it', options, async (t) => {
  const namespace = (name) => object('v1', 'Namespace', name)
  const inNamespace = (name) => ({ 'web/a.yaml': configMap('a', { changed: '' }, name) })
  const declaring = { ...base, 'cluster/namespaces.yaml': [namespace('shop'), namespace('other')] }
  const outcomeOf = async (...files) => (await checkChange(t, ...files)).outcome
  t.equal(await outcomeOf(base, inNamespace('shop')), 'passed', 'the base uses it')
  t.equal(await outcomeOf(base, inNamespace('new')), 'failed', 'the change is the first to use it')
  t.equal(await outcomeOf(declaring, inNamespace('other')), 'passed', 'another application has it')
  t.equal(await outcomeOf(declaring, { 'cluster/namespaces.yaml': namespace('other') }), 'failed', 'the change removes it')
  t.same((await checkChange(t, { ...declaring, ...inNamespace('shpo') })).found, ['refused web/a.yaml:1'], 'a misspelling')
  t.same((await checkChange(t, { ...declaring, ...inNamespace('elsewhere') })).found, [], 'nothing speaks against it')
})
