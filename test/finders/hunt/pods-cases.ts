/** Run by pods.test.ts as an ordinary user. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { hunt, textReport } from '../../../src/library/hunt.js'
import { buildImage, ociArchiveOf } from '../../support/image-builder.js'
import { base, operators, widget } from './fixtures.js'

process.env['PATH'] += `:${dirname(process.env['HELM'] ?? '')}`
const script = join(operators, '../leader-operator.py')
const links = ['lib', 'lib64'].map((name) => ({ name, type: 'symlink' as const, linkname: `usr/${name}` }))
const image = await buildImage([[{ name: 'main.py', content: readFileSync(script) }, ...links]], {
  config: { Entrypoint: ['/usr/bin/python3', '-S', '/main.py'] },
})
writeFileSync('image.tar', await ociArchiveOf(image, ['docker.io/library/widgets:1']))
const chart = { ...base, chart: join(operators, '../pods-chart'), namespace: 'system', images: ['image.tar'] }
const second = { ...widget, metadata: { name: 'second' } }
const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'app' }, spec: { containers: [{ name: 'main', image: 'absent:1' }] } }
const workload = [
  { apply: [widget, pod] },
  { wait: 'pod/app', for: 'Ready' },
  { apply: second },
  { wait: 'widget/second', field: 'metadata.labels.seen-by', equals: 'webhook' },
]

t.test('a chart with a webhook and two replicas passes', async (t) => {
  const env = { SEEN_BY: 'webhook', API_HOST: 'kubernetes.default.svc' }
  const point = { fault: 'crash-after', change: 1, request: 'update widgets.example.com/status', occurrence: 1 }
  const progress: string[] = []
  const onProgress = ({ description }) => void progress.push(description)
  const result = await hunt({ ...chart, workload, env, onProgress, plan: { kind: 'HuntPlan', description: 'Crash', point } })
  t.equal(result.outcome, 'passed', textReport(result))
  t.same(result.varying, [], "the operator's own pods are not compared")
  t.match(progress.join('\n'), /hook Job system\/announce did not run/)
})

t.test('an operator in a pod reaches the service, and its first call gets a fault', async (t) => {
  const start = `import os, urllib.request
urllib.request.urlopen(os.environ["SERVICE_URL"] + "/buckets", b'{"name": "logs"}')
os.execv("/usr/bin/python3", ["python3", "-S", "/main.py"])`
  const entry = await buildImage([[{ name: 'main.py', content: readFileSync(script) }, ...links]], {
    config: { Entrypoint: ['/usr/bin/python3', '-S', '-c', start] },
  })
  writeFileSync('calling.tar', await ociArchiveOf(entry, ['docker.io/library/widgets:2']))
  const result = await hunt({
    ...{ ...chart, images: ['calling.tar'], set: ['image=widgets:2'], workload: [{ apply: widget }], replicas: 1 },
    env: { SEEN_BY: 'webhook' },
    service: [process.execPath, join(operators, 'cloud.mjs')],
    check: ['curl', '-s', '{service}/state'],
    plan: { kind: 'HuntPlan', point: { fault: 'crash-after', change: 0, request: 'POST /buckets', occurrence: 1, service: true } },
  })
  t.match(textReport(result), /Outside resource .* exists twice/)
})

t.test('a missing image is an error', (t) =>
  t.rejects(hunt({ ...chart, workload, set: ['image=absent:2'] }), { code: 'OperatorFailed', message: /cannot get the image "absent:2"/ }),
)

t.test('a Deployment that keeps exiting is an error', (t) => {
  const metadata = { name: 'broken', labels: { app: 'broken' } }
  const containers = [{ name: 'main', image: 'widgets:1', command: ['/usr/bin/sh', '-c', 'echo bad flag; exit 3'] }]
  Object.assign(containers[0], { volumeMounts: [{ name: 'usr', mountPath: '/usr', readOnly: true }] })
  const template = { metadata, spec: { containers, volumes: [{ name: 'usr', hostPath: { path: '/usr' } }] } }
  const manifests = { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector: { matchLabels: metadata.labels }, template } }
  return t.rejects(hunt({ manifests, deployment: 'default/broken', images: ['image.tar'], workload }), {
    code: 'OperatorFailed',
    message: /crash loop.*exited with code 3.*bad flag/s,
  })
})

t.test("inCluster gives a command a pod's files, and keeps its user", async (t) => {
  const had = existsSync('/var/run/secrets')
  const command = ['sh', '-c', 'echo "uid $(id -u) in $(cat /var/run/secrets/kubernetes.io/serviceaccount/namespace)"; exit 1']
  await t.rejects(hunt({ ...base, command, inCluster: true, namespace: 'kube-public' }), {
    message: new RegExp(`uid ${process.getuid?.()} in kube-public`),
  })
  t.equal(existsSync('/var/run/secrets'), had)
})
