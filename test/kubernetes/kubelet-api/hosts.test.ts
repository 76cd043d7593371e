/** Logs, exec, attach, port-forward and proxies between Troupe's and upstream's API servers and kubelets, on containerd. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { apiOf, startCluster, until } from '../../support/cluster.js'
import { busyboxImage, missingContainerd, startContainerd } from '../../support/containerd.js'
import { bridgeAddress, enterHostNetwork, startHost } from '../../support/hosts.js'
import { run, shellFor, startKubectl } from '../../support/kubectl.js'
import { noTool } from '../../support/real-etcd.js'
import { missingUpstream, startUpstreamKubelet } from '../../support/upstream-kubelet.js'

const upstream = process.env['TROUPE_UPSTREAM_BIN']
await enterHostNetwork(missingContainerd || missingUpstream || noTool('etcd'))

const cluster = await startCluster(t, { advertiseAddress: bridgeAddress })
const { token, caCertHash } = await cluster.tokens.create()
const kubectl = shellFor(cluster.kubeconfigPath)
const pki = `${cluster.dataDir}/pki`
const hosts = await Promise.all(['troupe', 'upstream', 'control'].map(startHost))
const [troupeHost, upstreamHost, controlHost] = hosts
t.teardown(() => Promise.all(hosts.map((host) => host.kill())))

const flags = (values) => Object.entries(values).map(([name, value]) => `--${name}=${value}`)

function writeJson(host, name, value) {
  writeFileSync(`${host.dir}/${name}`, JSON.stringify(value))
  return `${host.dir}/${name}`
}

/** Rejects with the program's output if it exits, or if `work` fails. */
function whileRunning(program, work) {
  return Promise.race([work, program.exited.then(() => Promise.reject('the program exited'))]).catch((error) => {
    throw new Error(`${error}\n${program.stderr().slice(-3000)}`)
  })
}

/** Has the scheduler place a pod, named after the node, that serves HTTP and echoes its input. */
async function runPod(name) {
  const script = 'mkdir /www; echo page >/www/index.html; httpd -p 8080 -h /www; echo one; echo two; while read x; do echo "got $x"; done'
  const containers = [{ name: 'main', image: busyboxImage, stdin: true, command: ['sh', '-c', script] }]
  const spec = { nodeSelector: { 'kubernetes.io/hostname': name }, containers }
  await cluster.client.create({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
  await kubectl.ok(`wait pod/${name} --for=condition=Ready --timeout=90s`)
  await until('the log', async () => (await kubectl.ok(`logs ${name}`)).includes('two'), 30_000)
}

/** Runs kubectl until its output matches, and then until `use` resolves. */
async function watching(kubeconfig, line, pattern, use = async (_match) => {}) {
  const child = startKubectl(line.split(' '), { kubeconfig })
  const exited = once(child, 'close')
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk))
  try {
    return await use(await until(line, () => pattern.exec(output) ?? Promise.reject(output), 30_000))
  } finally {
    child.kill()
    await exited
  }
}

/** Reads until the server closes the connection. */
function fetchPage(port) {
  const socket = connect(port, '127.0.0.1')
  socket.write('GET / HTTP/1.0\r\n\r\n')
  return text(socket)
}

let lines = 0

async function checkKubectl(t, kubeconfig, name) {
  const { ok, refused } = shellFor(kubeconfig)
  t.equal(await ok(`logs ${name} --limit-bytes=7`), 'one\ntwo')
  t.match(await refused(`logs ${name} --previous`), /BadRequest.*previous terminated container "main"/)
  t.match(JSON.parse(await ok(`get --raw /api/v1/nodes/${name}/proxy/pods`)).items, [{ metadata: { name } }])
  for (const transport of ['WebSocket', 'SPDY']) {
    for (const kind of ['REMOTE_COMMAND', 'PORT_FORWARD']) process.env[`KUBECTL_${kind}_WEBSOCKETS`] = String(transport === 'WebSocket')
    const result = await run(['exec', name, '--', 'sh', '-c', 'echo out; echo err >&2; exit 7'], { kubeconfig })
    t.match(result, { code: 7, stdout: /^out\n$/, stderr: /^err\n/ }, `exec over ${transport}`)
    t.equal(await ok(`exec -i ${name} -- wc -c`, 'x'.repeat(3_000_000)), '3000000\n', `stdin over ${transport}`)
    await ok(`attach -i ${name}`, `${++lines}\n`)
    await t.resolves(watching(kubeconfig, `logs -f ${name}`, new RegExp(`got ${lines}\n`)), `attach over ${transport}`)
    const page = await watching(kubeconfig, `port-forward ${name} :8080`, /127.0.0.1:(\d+) /, ([, port]) => fetchPage(port))
    t.match(page, /\r\n\r\npage\n$/, `port-forward over ${transport}`)
  }
}

async function checkLibrary(t, name) {
  const result = await cluster.client.exec(`pod/${name}`, ['sh', '-c', 'echo out; echo err >&2; exit 7'])
  t.same(result, { stdout: 'out\n', stderr: 'err\n', exitCode: 7 })
  const forward = await cluster.client.portForward(`pod/${name}`, 8080)
  t.match(await fetchPage(forward.port), /^HTTP.*\r\n\r\npage\n$/s)
  await forward.close()
}

await t.test('an upstream kubelet joins with a bootstrap token and runs a pod', async (t) => {
  await startContainerd(upstreamHost, { podCidr: '10.250.0.0/24' })
  const kubelet = startUpstreamKubelet(upstreamHost, cluster, token)
  await whileRunning(kubelet, runPod('upstream'))
  t.match(await kubectl.ok('get csr'), /system:bootstrap:.*Approved,Issued/)
  await checkKubectl(t, cluster.kubeconfigPath, 'upstream')
  await checkLibrary(t, 'upstream')
})

await t.test("Troupe's API server and Troupe's kubelet", async (t) => {
  await startContainerd(troupeHost)
  await whileRunning(troupeHost.troupe(['join', cluster.server, ...flags({ token, 'ca-cert-hash': caCertHash })]), runPod('troupe'))
  await checkKubectl(t, cluster.kubeconfigPath, 'troupe')
  await checkLibrary(t, 'troupe')
  await t.rejects(cluster.client.exec('pod/troupe', ['cat'], { stdin: 'input' }), { code: 'ExecFailed', message: /cannot close stdin/ })
  t.equal(await kubectl.ok('get --raw /api/v1/namespaces/default/pods/troupe:8080/proxy/'), 'page\n')
  t.match(await kubectl.refused('get --raw /api/v1/nodes/troupe/proxy/containerLogs/default/troupe/other-uid/main'), /NotFound/)

  await kubectl.ok('create clusterrole scraper --verb=get --resource=nodes/metrics')
  await kubectl.ok('create clusterrolebinding scraper --clusterrole=scraper --serviceaccount=default:default')
  const bearer = { authorization: `Bearer ${(await kubectl.ok('create token default')).trim()}` }
  const api = apiOf(cluster.kubeconfig)
  const tls = { ca: api.tls.ca, servername: 'troupe.kubelet.invalid', agent: false }
  const scrape = (path, headers) => api.request('GET', `https://${troupeHost.address}:10250${path}`, undefined, headers, tls)
  t.match(await scrape('/metrics/resource', bearer), { status: 200, text: /node_cpu_usage_seconds_total/ })
  t.equal((await scrape('/pods', bearer)).status, 403)
  t.equal((await scrape('/metrics/resource', {})).status, 401)
})

await t.test("upstream's API server and Troupe's kubelet", async (t) => {
  controlHost.spawn(['etcd'])
  await controlHost.ok(['openssl', 'pkey', '-pubout', '-in', `${pki}/sa.key`, '-out', 'sa.pub'])
  const server = controlHost.spawn([
    `${upstream}/kube-apiserver`,
    ...flags({
      'etcd-servers': 'http://127.0.0.1:2379',
      'client-ca-file': `${pki}/ca.crt`,
      'tls-cert-file': `${pki}/apiserver.crt`,
      'tls-private-key-file': `${pki}/apiserver.key`,
      'kubelet-client-certificate': `${pki}/admin.crt`,
      'kubelet-client-key': `${pki}/admin.key`,
      'kubelet-preferred-address-types': 'InternalIP',
      'service-account-issuer': 'https://kubernetes.default.svc',
      'service-account-key-file': 'sa.pub',
      'service-account-signing-key-file': `${pki}/sa.key`,
      'disable-admission-plugins': 'ServiceAccount',
    }),
  ])
  const config = JSON.parse(cluster.kubeconfig)
  Object.assign(config.clusters[0].cluster, { server: `https://${controlHost.address}:6443`, 'tls-server-name': 'kubernetes' })
  const kubeconfig = writeJson(controlHost, 'kubeconfig', config)
  const { ok } = shellFor(kubeconfig)
  await whileRunning(
    server,
    until('kube-apiserver', () => server.stderr().includes('Serving securely') && ok('get namespace default')),
  )
  // Copies of the Node and the pod are all that it needs to find the kubelet.
  await ok('create --validate=false -f -', await kubectl.ok('get node/troupe pod/troupe -o json'))
  const { status } = await cluster.client.get('pod/troupe')
  await ok(`patch pod troupe --subresource=status -p ${JSON.stringify({ status })}`)
  await checkKubectl(t, kubeconfig, 'troupe')
})
