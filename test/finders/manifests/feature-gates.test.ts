/** A check takes the feature gates and API versions of the user's cluster, and a remedy names those that would accept a refused object. */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { checkManifests } from '../../../src/library/sim.js'
import { autoscaler, object, requests, service, workload } from './objects.js'
import { rehearse } from './rehearse.js'
import { needs } from './samples.js'

const check = (input, options = {}) => rehearse([workload('web'), ...input], { steps: ['install', 'validate'], ...options })
const gates = (text) => ({ 'feature-gates': text })
const numbered = service('1web', { selector: { app: 'web' } })
const relaxed = 'RelaxedServiceNameValidation=true'
const betaClass = object('resource.k8s.io/v1beta1', 'DeviceClass', 'gpu', { spec: {} })

t.test('the remedy names the versions and the gate that accept the object, and each of them does', async (t) => {
  const { findings } = await check([numbered], { kubernetesVersion: '1.35' })
  t.match(findings, [
    { rule: 'refused', remedy: /valid in Kubernetes 1\.36, 1\.37:.*-arg feature-gates=RelaxedServiceNameValidation=true,/ },
  ])
  t.same((await check([numbered], { kubernetesVersion: '1.35', kubeApiServer: gates(relaxed) })).found, [])
  t.same((await check([numbered], { kubeApiServer: gates({ RelaxedServiceNameValidation: false }) })).found, ['refused 1web'])
})

t.test('the remedy names only a version if Troupe cannot turn the gate on', async (t) => {
  const idle = autoscaler('web', 0, 2)
  idle.spec.metrics = [{ type: 'External', external: { metric: { name: 'queue' }, target: { type: 'Value', value: '1' } } }]
  const [{ remedy }] = (await check([idle])).findings
  t.match(remedy, /valid in Kubernetes 1\.37:/)
  t.notMatch(remedy, /feature-gates/)
})

t.test('the remedy names an API version that is off by default', async (t) => {
  t.match((await check([betaClass])).findings, [{ remedy: /-arg runtime-config=resource\.k8s\.io\/v1beta1=true,/ }])
  t.same((await check([betaClass], { kubeApiServer: { 'runtime-config': 'resource.k8s.io/v1beta1=true' } })).found, [])
})

t.test('the remedy names no setting for a plain mistake, a quota, or a gate that would only drop the field', async (t) => {
  const quota = object('v1', 'ResourceQuota', 'none', { spec: { hard: { pods: '0' } } }, { namespace: 'full' })
  const negative = workload('negative', { pod: requests('-1') })
  const { findings, found } = await check([
    service('Web'),
    quota,
    object('v1', 'Pod', 'extra', { spec: workload('extra').spec.template.spec }, { namespace: 'full' }),
    negative,
  ])
  t.same(found, ['refused Web', 'refused extra', 'refused negative'])
  for (const { remedy } of findings) t.notMatch(remedy, /valid/)
})

t.test('a gate without effect is listed, and bad settings are refused', async (t) => {
  t.match((await check([], { kubeApiServer: gates('ContextualLogging=false') })).notChecked.join(), /ContextualLogging has no effect/)
  for (const [kubeApiServer, message] of [
    [gates('PodLevelResource=true'), /^Cannot check.*did you mean PodLevelResources/],
    [{ 'anonymous-auth': false }, /only --feature-gates and --runtime-config, and not --anonymous-auth/],
    [{ 'runtime-config': 'apps/v1=false' }, /turns apps\/v1 off/],
  ])
    await t.rejects(checkManifests([workload('web')], { kubeApiServer }), { code: 'InvalidOption', message })
})

t.test('the command passes the settings to Helm, and repeats them in a replay', needs('helm'), async (t) => {
  const main = fileURLToPath(new URL('../../../src/cli/main.js', import.meta.url))
  const templates = { 'all.yaml': [workload('web'), numbered, betaClass].map((one) => JSON.stringify(one)).join('\n---\n') }
  const chart = t.testdir({ 'Chart.yaml': '{apiVersion: v2, name: web, version: 1.0.0}', templates })
  const run = (...flags) =>
    new Promise((resolve) => {
      const args = [main, 'check', chart, '--json', '--steps=install', '--seeds=1', '--kubernetes-version=1.35']
      execFile(process.execPath, [...args, ...flags.flatMap((one) => ['--kube-apiserver-arg', one])], (_, out) => resolve(JSON.parse(out)))
    })
  const api = 'runtime-config=resource.k8s.io/v1beta1=true'
  t.match((await run(api)).findings, [{ object: { name: '1web' }, remedy: relaxed, replayCommand: `--kube-apiserver-arg ${api}` }])
  t.equal((await run(api, `feature-gates=${relaxed}`)).outcome, 'passed')
})
