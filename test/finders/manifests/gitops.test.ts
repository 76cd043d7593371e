/**
 * How the manifest check treats encrypted Secrets and objects of Flux and Argo CD, and how the option failOn turns notes into findings.
 * `found` and `noted` list each finding and note as "RULE OBJECT-NAME".
 */
import t from 'tap'
import { manifestReportJunit } from '../../../src/finders/manifests/report/formats.js'
import { parseYaml } from '../../../src/kubernetes/api/codec/yaml.js'
import { rehearse } from './rehearse.js'
import { deployment } from './samples.js'

const cipher = 'ENC[AES256_GCM,data:AAAA,iv:AAAA,tag:AAAA,type:str]'
const sops = { mac: cipher, version: '3.9.0' }
const options = { steps: ['validate'] }
const object = (apiVersion, kind, name, fields = {}) => ({ apiVersion, kind, metadata: { name }, ...fields })
const secret = (name, fields) => object('v1', 'Secret', name, { sops, ...fields })
const external = (name, spec) => object('external-secrets.io/v1', 'ExternalSecret', name, { spec })

function reader(name, secrets, key = 'token') {
  const { value } = parseYaml(deployment.replaceAll('web', name).replace('replicas: 2', 'replicas: 1'))
  value.spec.template.spec.containers[0].env = secrets.map((name) => ({ name, valueFrom: { secretKeyRef: { name, key } } }))
  return value
}

const withKnownKeys = [
  secret('data', { data: { token: cipher } }),
  object('bitnami.com/v1alpha1', 'SealedSecret', 'sealed', { spec: { encryptedData: { token: 'AgB' } } }),
  external('source', { target: { name: 'external' }, data: [{ secretKey: 'token' }] }),
]

t.test('pods start with encrypted Secrets', async (t) => {
  const result = await rehearse(
    [
      ...withKnownKeys,
      secret('text', { type: cipher, stringData: { token: cipher } }),
      secret('pull', { type: 'kubernetes.io/dockerconfigjson', data: { '.dockerconfigjson': cipher } }),
      object(cipher, cipher, cipher, { sops, data: { token: cipher } }),
      object('v1', 'ConfigMap', 'settings', { sops, binaryData: { a: cipher } }),
      object('networking.k8s.io/v1', 'Ingress', 'host', { sops, spec: { rules: [{ host: cipher }] } }),
      external('bulk', { data: [{ secretKey: 'other' }], dataFrom: [{ extract: {} }] }),
      external('templated', { data: [{ secretKey: 'other' }], target: { template: { data: { token: '{{ .other }}' } } } }),
      reader('web', ['data', 'text', 'whole', 'sealed', 'external', 'bulk', 'templated']),
    ],
    options,
  )
  t.strictSame([result.outcome, result.findings], ['inconclusive', []])
  t.match(result.assumed.join('\n'), /SOPS.*: Secret data, Secret text, Secret pull, ConfigMap settings/)
  t.match(result.notChecked.join('\n'), /SOPS .*: Ingress host, app.yaml$/m)
})

t.test('missing keys and invalid data are found in encrypted Secrets too [filter: encrypted-value, operator-secret]', async (t) => {
  const readers = ['data', 'sealed', 'external'].map((name) => reader(name, [name], 'absent'))
  const invalid = [secret('bare', { sops: undefined, data: { a: cipher } }), secret('mixed', { data: { a: cipher, b: 'not base64' } })]
  const { found } = await rehearse([...withKnownKeys, ...readers, ...invalid], options)
  t.same(found, ['never-ready data', 'never-ready external', 'never-ready sealed', 'refused bare', 'refused mixed'])
})

t.test('a Secret that an operator creates is in the sync wave of its ExternalSecret', async (t) => {
  const inWave = (wave, one) => ({ ...one, metadata: { ...one.metadata, annotations: { 'argocd.argoproj.io/sync-wave': wave } } })
  t.same((await rehearse([inWave('-2', external('early', {})), inWave('-1', reader('web', ['early']))], options)).found, [])
})

t.test('HelmReleases, Applications and objects with Flux variables are listed as not checked, and prevent a pass', async (t) => {
  const releases = Array.from({ length: 20 }, (_, i) => object('helm.toolkit.fluxcd.io/v2', 'HelmRelease', `r${i}`))
  const ingress = object('networking.k8s.io/v1', 'Ingress', 'host', { spec: { rules: [{ host: `shop.\${DOMAIN}` }] } })
  const web = reader('web', [])
  web.spec.template.spec.containers[0].args = [`\${HOME}`]
  const others = [web, ingress, object('argoproj.io/v1alpha1', 'Application', 'shop'), object('app.k8s.io/v1beta1', 'Application', 'other')]
  const { outcome, findings, notChecked } = await rehearse([...releases, ...others], options)
  t.strictSame([outcome, findings], ['inconclusive', []])
  t.equal(notChecked.join().match(/HelmRelease r\d/g).length, 20)
  t.match(notChecked.join('\n'), /Argo CD deploys for: Application shop\n.*variables .*: Ingress host$/m)
  t.same((await rehearse(others, options)).found, ['refused host'], 'only Flux replaces variables')
})

t.test('notes are sorted by severity, and failOn turns a note into a finding', async (t) => {
  const input = [reader('web', []), object('v1', 'Pod', 'lone', { spec: { containers: [{ name: 'c', image: 'c' }] } })]
  // This makes the restart step produce the less severe note first, so the notes have to be sorted.
  input[0].spec.strategy = { type: 'Recreate' }
  const steps = ['restart', 'drain']
  const plain = await rehearse(input, { steps, failOn: ['preemption'] })
  t.same([plain.outcome, ...plain.notes.map(({ rule }) => rule)], ['passed', 'bare-pod', 'single-replica'])
  const failOn = ['single-replica']
  const failed = await rehearse(input, { steps, failOn })
  t.same([failed.outcome, failed.found, failed.noted], ['failed', ['single-replica web'], ['bare-pod lone']])
  t.match(manifestReportJunit(failed), 'tests="2" failures="2"')
  const accepted = [{ id: failed.findings[0].id, reason: 'Known' }]
  t.has(await rehearse(input, { steps, failOn, accepted }), { outcome: 'passed', findings: [{ accepted: 'Known' }] })
})
