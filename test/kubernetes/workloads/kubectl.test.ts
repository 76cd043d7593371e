/**
 * Tests kubectl against the API server, a few controllers and a simulated node. Tests titled "Kubectl, ..." are named after the upstream
 * conformance tests that they follow. Tests that need containers are in test/cluster/threads/.
 */
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { createClient } from '../../../src/kubernetes/client/client.js'
import { createHttpTransport } from '../../../src/kubernetes/client/drivers/http.js'
import { controllerCrypto } from '../../../src/kubernetes/controllers/drivers/crypto.js'
import { runController } from '../../../src/kubernetes/controllers/framework/controller.js'
import { loadController } from '../../../src/kubernetes/controllers/loader.js'
import { createRequest } from '../../support/certificate-request.js'
import { until } from '../../support/cluster.js'
import { startFakeNodes } from '../../support/fake-nodes.js'
import { kubectlMinor, noKubectl, shellFor, startKubectl } from '../../support/kubectl.js'
import { createServerHarness, type ServerHarness } from '../../support/server-harness.js'

t.setTimeout(280_000)

/** Starts a simulated node and the controllers that the tests need. */
async function playCluster({ context, pki, port }: ServerHarness): Promise<void> {
  const transport = createHttpTransport({
    server: `https://127.0.0.1:${port}`,
    ca: pki.caCertificate,
    cert: pki.adminCertificate,
    key: pki.adminKey,
  })
  const client = createClient({ transport, clock: context.clock, userAgent: 'controllers' })
  await startFakeNodes({ context, client }, { nodes: ['node-1'] })
  const settings = { signing: { certificate: pki.caCertificate, key: pki.caKey } }
  const ports = { crypto: async () => controllerCrypto }
  for (const name of [
    'replicationcontroller-controller',
    'resourcequota-controller',
    'endpointslice-controller',
    'certificatesigningrequest-signing-controller',
  ] as const)
    runController(await loadController(name), { context, client, settings, ports })
}

const loop = 'while :; do sleep 1; done'
const controller = (name: string, replicas: number): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'ReplicationController',
    metadata: { name, labels: { app: name } },
    spec: {
      replicas,
      selector: { app: name },
      template: {
        metadata: { labels: { app: name } },
        spec: {
          terminationGracePeriodSeconds: 0,
          containers: [{ name: 'c', image: 'busybox', command: ['sh', '-c', loop], ports: [{ name: 'port', containerPort: 6379 }] }],
        },
      },
    },
  })

t.test('kubectl', { skip: noKubectl() }, async (t) => {
  const harness = await createServerHarness()
  t.teardown(() => harness.close())
  const directory = mkdtempSync(join(tmpdir(), 'troupe-kubectl-'))
  t.teardown(async () => rmSync(directory, { recursive: true, force: true }))
  const file = (name: string): string => join(directory, name)
  const shell = shellFor(harness.kubeconfig)
  const { ok, refused } = shell
  const podsOf = async (app: string) => (await ok(`get pods -l app=${app} -o name`)).split('\n').filter(Boolean)
  await playCluster(harness)

  await t.test('Kubectl, run pod', async (t) => {
    t.match(await ok('run web --image=busybox --restart=Never --labels=app=web --command -- sleep 3600'), /pod\/web created/)
    t.equal(await ok('get pod web -o jsonpath={.spec.containers[*].image}'), 'busybox')
  })
  await t.test('Kubectl, server-side dry-run Pod', async (t) => {
    const patch = '{"spec":{"containers":[{"name":"web","image":"busybox:1.29"}]}}'
    t.match(await ok(`patch pod web -p ${patch} --dry-run=server`), /pod\/web patched/)
    t.equal(await ok('get pod web -o jsonpath={.spec.containers[*].image}'), 'busybox')
  })
  await t.test('Kubectl, label update', async (t) => {
    t.match(await ok('label pods web testing-label=testing-label-value'), /pod\/web labeled/)
    t.match(await ok('get pod web -L testing-label'), /TESTING-LABEL\n.*testing-label-value/)
    await ok('label pods web testing-label-')
    t.notMatch(await ok('get pod web -L testing-label'), /testing-label-value/)
  })
  await t.test('Kubectl, replace', async (t) => {
    await ok('run swapped --image=busybox --command -- sleep 3600')
    // A copy from before the binding lacks the nodeName, which an update must not change.
    await ok('wait --for=condition=PodScheduled pod/swapped --timeout=5m')
    const pod = JSON.parse(await ok('get pod swapped -o json'))
    pod.spec.containers[0].image = 'busybox:1.29'
    // The kubelet updates the status concurrently, so replace unconditionally.
    delete pod.metadata.resourceVersion
    t.match(await ok('replace -f -', JSON.stringify(pod)), /pod\/swapped replaced/)
    t.equal(await ok('get pod swapped -o jsonpath={.spec.containers[*].image}'), 'busybox:1.29')
    await ok('replace --force --grace-period=0 -f -', JSON.stringify({ ...pod, metadata: { name: 'swapped' } }))
    t.not(await ok('get pod swapped -o jsonpath={.metadata.uid}'), pod.metadata.uid, '--force recreates the Pod')
  })
  await t.test('Kubectl, check version v1', async (t) => t.match(await ok('api-versions'), /^v1$/m))
  await t.test('Kubectl, cluster info', async (t) => t.match(await ok('cluster-info'), /Kubernetes control plane.*is running at.*https:/))
  await t.test('Kubectl, version', async (t) => {
    const text = await ok('version')
    for (const side of ['Client', 'Server']) t.match(text, new RegExp(`^${side} Version: .*v\\d[.]\\d+[.][\\w.+-]+`, 'm'))
  })
  await t.test('Kubectl, diff Deployment', async (t) => {
    const deployment = await ok('create deployment diffed --image=httpd:2.4 --replicas=0 --dry-run=client -o yaml')
    await ok('apply -f -', deployment)
    const { code, stdout } = await shell.run('diff -f -', deployment.replace('httpd:2.4', 'busybox:1.29'))
    t.equal(code, 1)
    t.match(stdout, /-.*image: httpd:2.4\n\+.*image: busybox:1.29/)
  })
  const viaProxy = async (t: { match: typeof import('tap').t.match }, args: string[], target: (line: string) => object) => {
    const child = startKubectl(['proxy', ...args], { kubeconfig: harness.kubeconfig })
    try {
      const line = await new Promise<string>((resolve) => child.stdout?.once('data', (chunk: Buffer) => resolve(chunk.toString())))
      const text = await new Promise<string>((resolve, reject) => {
        const outgoing = request({ ...target(line), path: '/api/', agent: false }, (response) => {
          let body = ''
          response.on('data', (chunk: Buffer) => (body += chunk)).once('end', () => resolve(body))
        })
        outgoing.once('error', reject).end()
      })
      t.match(JSON.parse(text), { versions: ['v1'] })
    } finally {
      child.kill()
    }
  }
  await t.test('Kubectl, proxy port zero', (t) =>
    viaProxy(t, ['--port=0'], (line) => ({ host: '127.0.0.1', port: Number(/:(\d+)\s*$/.exec(line)?.[1]) })),
  )
  await t.test('Kubectl, proxy socket', (t) => viaProxy(t, [`--unix-socket=${file('socket')}`], () => ({ socketPath: file('socket') })))

  await t.test('annotate changes an existing annotation only with --overwrite', async (t) => {
    t.match(await ok('annotate pod web note=x'), /pod\/web annotated/)
    t.match(await refused('annotate pod web note=y'), /--overwrite is false but found the following declared annotation/)
    t.match(await ok('annotate pod web note=y --overwrite'), /annotated/)
  })
  await t.test('the create subcommands create their objects', async (t) => {
    const commands = [
      'configmap cm --from-literal=a=b',
      'secret generic s --from-literal=a=b',
      'service nodeport np --tcp=80:80',
      'job once --image=busybox -- true',
      'ingress ing --rule=foo.com/bar=np:80',
      'role r --verb=get --resource=pods',
      'rolebinding rb --role=r --user=jane',
      'serviceaccount sa',
      'quota q --hard=pods=50',
      'priorityclass pc --value=10',
      // Older kubectl releases create these with API versions that are no longer served.
      ...(kubectlMinor() < 21
        ? []
        : ['cronjob cj --image=busybox --schedule=@daily -- true', 'pdb pdb --selector=app=web --min-available=1']),
    ]
    for (const command of commands) t.match(await ok(`create ${command}`), / created\n$/, command)
    if (kubectlMinor() >= 24) t.match(await ok('create token sa'), /^ey[\w-]+\.[\w-]+\.[\w-]+\s*$/)
  })
  await t.test('apply removes fields that it no longer sets and keeps fields set by others', async (t) => {
    const object = (data: object, labels: object) =>
      JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'three-way', labels }, data })
    await ok('apply -f -', object({ ours: '1', dropped: 'x' }, { release: 'v1', old: 'yes' }))
    await ok('patch configmap three-way -p {"data":{"theirs":"2"}}')
    t.match(await ok('apply -f -', object({ ours: '3' }, { release: 'v2' })), /three-way configured/)
    const { data, metadata } = JSON.parse(await ok('get configmap three-way -o json'))
    t.same(data, { ours: '3', theirs: '2' })
    t.same(metadata.labels, { release: 'v2' })
    t.match(await ok('apply -f -', object({ ours: '3' }, { release: 'v2' })), /three-way unchanged/)
  })
  await t.test('Helm release Secrets can be stored and selected', async (t) => {
    for (const [version, status] of [
      [1, 'superseded'],
      [2, 'deployed'],
    ] as const) {
      const name = `sh.helm.release.v1.app.v${version}`
      const labels = { owner: 'helm', name: 'app', status, version: String(version) }
      const secret = {
        apiVersion: 'v1',
        kind: 'Secret',
        type: 'helm.sh/release.v1',
        metadata: { name, labels },
        data: { release: btoa('H4sIAAAA') },
      }
      await ok('create -f -', JSON.stringify(secret))
    }
    t.equal(await ok('get secrets -l owner=helm,name=app,status=deployed -o name'), 'secret/sh.helm.release.v1.app.v2\n')
    t.match(await ok('get secrets --field-selector=type=helm.sh/release.v1'), /helm.sh\/release.v1 +1 /)
  })
  await t.test('Kubectl, replication controller', async (t) => {
    await ok('create -f -', controller('nautilus', 2))
    await until('two Pods', async () => (await podsOf('nautilus')).length === 2)
    t.match(await ok('wait --for=condition=Ready pod -l app=nautilus --timeout=100s'), /condition met\n.*condition met/)
  })
  await t.test('Kubectl, scale replication controller', async () => {
    for (const count of [1, 2]) {
      await ok(`scale rc nautilus --replicas=${count} --timeout=5m`)
      await until(`${count} Pods`, async () => (await podsOf('nautilus')).length === count)
    }
  })
  await t.test('Kubectl, patch to annotate', async (t) => {
    for (const pod of await podsOf('nautilus')) {
      await ok(`patch ${pod} -p {"metadata":{"annotations":{"x":"y"}}}`)
      t.equal(await ok(`get ${pod} -o jsonpath={.metadata.annotations.x}`), 'y')
    }
  })
  await t.test('Kubectl, create service, replication controller', async (t) => {
    await ok('expose rc nautilus --name=rm2 --port=1234 --target-port=6379')
    await ok('expose service rm2 --name=rm3 --port=2345 --target-port=6379')
    for (const [name, port] of [
      ['rm2', 1234],
      ['rm3', 2345],
    ] as const) {
      t.equal(await ok(`get service ${name} -o jsonpath={.spec.ports[0].port}:{.spec.ports[0].targetPort}`), `${port}:6379`)
      await until('its endpoints', async () => (await ok(`get endpointslices -l kubernetes.io/service-name=${name}`)).includes('6379'))
    }
  })
  await t.test('Kubectl, describe pod or rc', async (t) => {
    const [pod = ''] = await podsOf('nautilus')
    t.match(
      await ok(`describe ${pod}`),
      /Name: [\s\S]*Namespace: [\s\S]*Node: [\s\S]*Labels: +app=nautilus[\s\S]*Status: +Running[\s\S]*Controlled By: +ReplicationController\/nautilus/,
    )
    t.match(await ok('describe rc nautilus'), /Replicas: +2 current \/ 2 desired\nPods Status: +2 Running[\s\S]*Pod Template:/)
    t.match(
      await ok('describe service rm2'),
      /Selector: +app=nautilus\nType: +ClusterIP[\s\S]*Port: +<unset> +1234\/TCP\nTargetPort: +6379\/TCP/,
    )
    t.match(
      await ok('describe node node-1'),
      /Name: +node-1[\s\S]*Labels:[\s\S]*CreationTimestamp:[\s\S]*Non-terminated Pods:[\s\S]*nautilus/,
    )
    t.match(await ok('describe namespace default'), /Name: +default[\s\S]*Status: +Active/)
    await ok('delete rc nautilus')
  })

  await t.test('an approved client certificate authenticates its user, and RBAC limits that user', async (t) => {
    const { request: asked, key } = await createRequest('CN=jane')
    const csr = { request: asked, signerName: 'kubernetes.io/kube-apiserver-client', usages: ['client auth'], expirationSeconds: 3600 }
    const object = { apiVersion: 'certificates.k8s.io/v1', kind: 'CertificateSigningRequest', metadata: { name: 'jane' }, spec: csr }
    await ok('apply -f -', JSON.stringify(object))
    t.match(await ok('certificate approve jane'), /jane approved/)
    const issued = await until('it is issued', () => ok('get csr jane -o jsonpath={.status.certificate}').then((text) => text || undefined))
    t.equal(new X509Certificate(atob(issued)).subject, 'CN=jane')
    t.match(await ok('get csr jane'), /Approved,Issued/)
    const config = JSON.parse(await ok('config view --raw -o json'))
    config.users[0].user = { 'client-certificate-data': issued, 'client-key-data': btoa(key) }
    writeFileSync(file('jane'), JSON.stringify(config))
    const as = `--kubeconfig=${file('jane')}`
    if (kubectlMinor() >= 28) t.match(await ok(`auth whoami ${as}`), /Username +jane\n/)
    t.match(await ok(`get pod web ${as}`), /web/)
    t.match(await refused(`delete pod web ${as}`), /User "jane" cannot delete resource "pods" in API group "" in the namespace "default"/)
  })
})
