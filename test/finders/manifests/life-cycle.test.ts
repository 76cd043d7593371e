/**
 * Checks the upgrade, rollback and uninstall of a chart, and the options that are passed to Helm. helm3.test.ts repeats this file with Helm
 * 3. `found` and `noted` list each finding and note as "RULE OBJECT-NAME".
 */
import { execFile, execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { recordChart } from '../../../src/finders/manifests/helm/drivers/record.js'
import { useEnvironment } from '../../support/environment.js'
import { chartOf, check, configuration, definition, webhook } from './charts.js'
import { object, service, workload } from './objects.js'
import { readInput } from './read-input.js'
import { rehearse } from './rehearse.js'
import { claim, hook, job, secret, using } from './release-objects.js'
import { needs } from './samples.js'

const options = { ...needs('helm'), timeout: 300_000 }
t.setTimeout(1_200_000)

const steps = ['upgrade', 'rollback', 'uninstall']
const web = workload('web')
const account = object('v1', 'ServiceAccount', 'shop')
const asAccount = { pod: { serviceAccountName: 'shop' } }
const widget = (name) => object('example.com/v1', 'Widget', name)

t.test('a correct chart passes its whole life cycle', options, async (t) => {
  const events = 'pre-install,post-upgrade,pre-rollback,post-delete'
  const { found, checked, notChecked } = await check(
    t,
    [
      workload('web', { annotations: { roll: '{{ randAlpha 5 }}' }, ...using('db') }),
      secret('db'),
      account,
      job('migrate-{{ .Release.Revision }}'),
      hook(object('v1', 'ServiceAccount', 'hooks'), events, { weight: -1, policy: 'hook-succeeded' }),
      hook(job('each', { pod: { serviceAccountName: 'hooks' } }), events),
      hook(job('backup', { pod: { ...asAccount.pod, nodeSelector: { pool: 'backup' } }, ...using('external') }), 'pre-delete'),
    ],
    undefined,
    { steps },
  )
  t.same(found, [])
  t.same(checked.slice(1), ['an upgrade to the same chart', 'a rollback to the first revision', 'an uninstall'])
  t.notMatch(notChecked.join(), /Helm/)
})

t.test('each step finds its hooks that cannot run, and a replay needs only the steps that lead there', options, async (t) => {
  const chart = [
    web,
    account,
    hook(secret('once'), 'pre-install', { policy: 'hook-succeeded' }),
    ...['pre-upgrade', 'post-rollback', 'pre-delete'].map((event) => hook(job(event, using('once')), event)),
    hook(job('post-delete', asAccount), 'post-delete'),
  ]
  const { found, about } = await check(t, chart, undefined, { steps })
  const names = ['post-delete', 'post-rollback', 'pre-delete', 'pre-upgrade']
  t.same(
    found,
    names.map((name) => `never-ready ${name}`),
  )
  t.same(
    names.map((name) => about(name).replay.steps.join()),
    ['uninstall', 'upgrade,rollback', 'uninstall', 'upgrade'],
  )
  t.match(about('post-delete'), { message: /^In the uninstall: .*which the uninstall deletes/, location: { file: /templates\/6.yaml$/ } })
  const alone = await check(t, chart, undefined, { steps: ['uninstall'] })
  t.same([alone.found, Object.keys(alone.recording.later)], [['never-ready post-delete', 'never-ready pre-delete'], ['uninstall']])
  const cheap = await check(t, chart, undefined, { steps: ['install'] })
  t.same([cheap.found, cheap.recording.later], [[], {}])
  t.match(cheap.notChecked.join(), /not selected: upgrade/)
})

t.test('a Job with a random argument makes the upgrade to the same chart a finding', options, async (t) => {
  const { findings, notChecked } = await check(t, [web, job('migrate', { container: { args: ['{{ randAlpha 9 }}'] } })], undefined, {
    steps,
  })
  t.match(findings, [
    { id: /^upgrade-refused\/default\/job\/migrate\//, message: /^In the upgrade to the same chart: .*after a change of .*args/ },
  ])
  t.match(notChecked.join(), 'a rollback to the first revision: Helm did not get that far')
})

t.test('a refused rollback is found, and the uninstall uses the new chart [filter: grown-claim]', options, async (t) => {
  const settings = (n) => object('v1', 'ConfigMap', 'settings', { immutable: n === 2, data: { n: `${n}` } })
  const { found, noted } = await check(
    t,
    [web, claim('data', '1Gi'), settings(1)],
    [web, claim('data', '2Gi'), settings(2), hook(job('new', { pod: { restartPolicy: 'Always' } }), 'pre-delete')],
    { steps },
  )
  t.same([found, noted.filter((one) => one.endsWith('data'))], [['refused new', 'upgrade-refused settings'], ['upgrade-refused data']])
})

t.test('an uninstall after a failed install finds a hook that cannot run [filter: supposed-failure]', options, async (t) => {
  const chart = (first) => [web, account, secret('db'), hook(first, 'pre-install'), hook(job('cleanup', asAccount), 'pre-delete')]
  const uninstall = (first) => check(t, chart(first), undefined, { steps: ['uninstall'] })
  const refused = await uninstall(secret('Bad'))
  t.same(refused.found, ['never-ready cleanup', 'refused Bad'])
  t.match(refused.about('cleanup').message, /after the failed installation: .*ServiceAccount default\/shop, which Helm had not created/)
  t.same((await uninstall(job('stuck', using('db')))).found, ['never-ready cleanup', 'never-ready stuck'])
  const { found, notes } = await uninstall(job('works'))
  t.same([found, notes.map(({ id }) => id)], [[], ['never-ready/default/job/cleanup/f9afe411']])
})

t.test('a hook that needs a webhook is refused without --wait or an earlier Job [filter: waiting-hook]', options, async (t) => {
  const dir = t.testdir(
    chartOf([
      ...[web, service('web'), { inCrds: definition() }, configuration(webhook('widgets'))],
      ...[widget('first'), job('pause'), widget('last')].map((one, weight) => hook(one, 'post-install', { weight })),
    ]),
  )
  const wording = { timeout: 'a minute', instead: 'nothing' }
  const release = { chart: dir, name: 'shop', namespace: 'default', kubeVersion: 'v1.36.0', installed: [], timeoutMs: 120_000, wording }
  const commandsWith = (wait) =>
    Object.fromEntries(['install', 'upgrade', 'rollback', 'uninstall'].map((verb) => [verb, { flags: [], wait }]))
  const recordings = await Promise.all(
    [undefined, commandsWith(false), commandsWith(true)].map((commands) => recordChart({ ...release, commands }, undefined, '1.36', [])),
  )
  const results = []
  for (const recording of recordings) results.push(await rehearse([], { recording, steps: ['install'] }))
  t.same(
    results.map(({ found }) => found),
    [['refused first'], ['refused first'], []],
  )
  t.match(results[0].findings[0].message, /^Without --wait, Helm creates Widget/)
  t.same(results[0].hidden.find(({ filter }) => filter === 'waiting-hook').examples, ['Widget default/last'])
})

t.test('an uninstall is refused by a webhook whose Service it has already deleted', options, async (t) => {
  const guard = hook(configuration(webhook('secrets', { group: '', operations: ['DELETE'] })), 'post-install')
  t.same((await check(t, [web, service('web'), secret('db'), guard], undefined, { steps: ['uninstall'] })).found, ['refused db'])
})

t.test('upgradeValues replaces the values files for the upgrade, and upgradeSet adds to set', options, async (t) => {
  const about = `{apiVersion: v1, kind: ConfigMap, metadata: {name: about}, data: {text: {{ toJson .Values | quote }} }}`
  const dir = t.testdir({ shop: chartOf([about]), 'old.yaml': 'old: 1', 'new.yaml': 'new: 1' })
  const given = { values: [join(dir, 'old.yaml')], set: ['n=1'], setString: ['s=1,t=1'], steps: ['install'] }
  const { recording } = await readInput([], {
    chart: join(dir, 'shop'),
    ...given,
    upgradeValues: [join(dir, 'new.yaml')],
    upgradeSet: ['t=2'],
  })
  t.strictSame(
    [recording.install, recording.upgrade].map(({ requests }) => JSON.parse(requests.at(-1).object['data'].text)),
    [
      { old: 1, n: 1, s: '1', t: '1' },
      { new: 1, n: 1, s: '1', t: 2 },
    ],
  )
})

t.test('an option that would have no effect is refused', options, async (t) => {
  const dir = t.testdir({ shop: chartOf([web]), 'plain.yaml': JSON.stringify(web) })
  const [chart, plain] = [join(dir, 'shop'), join(dir, 'plain.yaml')]
  for (const [option, given] of [
    ['version', { chart, version: '1.0.0' }],
    ['version', { chart: 'oci://127.0.0.1:1/shop:1.0.0', version: '1.0.0' }],
    ['setString', { setString: ['a=1'] }],
    ['apiVersions', { apiVersions: ['example.com/v1'] }],
    ['apiVersions', { chart, apiVersions: ['policy/v1beta1'] }],
    ['upgradeSet', { upgradeSet: ['a=1'] }],
    ['upgradeValues', { chart, upgradeTo: plain, upgradeValues: [plain] }],
    ['values', { upgradeTo: chart, values: [plain], upgradeValues: [plain] }],
  ])
    await t.rejects(readInput(plain, given), { code: 'InvalidOption', details: { option } }, JSON.stringify(given))
})

t.test('a chart is fetched by version, and the absent APIs that it tests for are listed [filter: absent-api]', options, async (t) => {
  const optional = (api, name) => `{{ if .Capabilities.APIVersions.Has "${api}" }}${JSON.stringify(secret(name))}{{ end }}`
  const child = { ...chartOf([optional('example.org/v1', 'Group')]), 'Chart.yaml': 'apiVersion: v2\nname: child\nversion: 1.0.0' }
  const templates = [web, optional('example.com/v1/Widget', 'Kind'), optional('policy/v1beta1', 'Old'), optional('example.net/v1', 'Other')]
  const dir = t.testdir({ shop: { ...chartOf(templates), charts: { child } }, newer: chartOf(['{{ fail "too new" }}']), repo: {} })
  const folders = ['HELM_CONFIG_HOME', 'HELM_CACHE_HOME', 'HELM_DATA_HOME'].map((name) => [name, join(dir, name)])
  useEnvironment(t, { ...process.env, ...Object.fromEntries(folders) })
  const server = createServer((request, response) => response.end(readFileSync(join(dir, 'repo', request.url)))).listen(0, '127.0.0.1')
  t.teardown(() => void server.close())
  await once(server, 'listening')
  const url = `http://127.0.0.1:${server.address()['port']}`
  const helm = (...args) => execFileSync('helm', args, { cwd: join(dir, 'repo') })
  helm('package', '../shop')
  helm('package', '../newer', '--version=2.0.0')
  helm('repo', 'index', '.')
  await promisify(execFile)('helm', ['repo', 'add', 'local', url])
  const run = async (apiVersions) => {
    const { recording } = await readInput([], { chart: 'local/shop', version: '1.0.0', apiVersions, steps: ['install'] })
    const { found, hidden } = await rehearse([], { recording, steps: ['install'] })
    return [found, hidden.find(({ filter }) => filter === 'absent-api').examples]
  }
  t.same(await run([]), [[], ['example.com/v1/Widget', 'example.net/v1', 'example.org/v1']])
  t.same(await run(['example.com/v1/Widget', 'example.org/v1', 'apps/v1']), [['refused Group', 'refused Kind'], ['example.net/v1']])
})
