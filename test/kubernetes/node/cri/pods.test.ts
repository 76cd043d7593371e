/** `troupe up --runtime cri` on a test host, driven by kubectl. */
import { once } from 'node:events'
import t from 'tap'
import { until } from '../../../support/cluster.js'
import { busyboxImage, missingContainerd, startContainerd } from '../../../support/containerd.js'
import { bridgeAddress, enterHostNetwork, startHost } from '../../../support/hosts.js'
import { noKubectl, run, shellFor } from '../../../support/kubectl.js'
import { missingRegistry, registryAccount, startRegistry } from '../../../support/registry.js'

await enterHostNetwork(missingContainerd || missingRegistry || noKubectl())
t.setTimeout(400_000)
const [host, registry] = await Promise.all([
  startHost('solo'),
  startRegistry({ images: ['busybox'], basicAuth: true, address: bridgeAddress }),
])
t.teardown(() => Promise.all([host.kill(), registry.stop()]))
const containerd = await startContainerd(host, { mirror: registry.url })
const kubeconfig = `${host.dir}/kubeconfig`
const upArguments = ['up', '--runtime', 'cri', '--advertise-address', host.address]
const kubectl = shellFor(kubeconfig)

async function up() {
  const running = host.troupe([...upArguments, '--data-dir', 'cluster', '--kubeconfig', kubeconfig, '--json'])
  const [line] = await Promise.race([once(running.child.stdout, 'data'), running.exited.then(({ stderr }) => [stderr])])
  return line
}

function create(name, script, container = {}, spec = {}) {
  const containers = [{ name: 'main', image: busyboxImage, command: ['sh', '-c', script], ...container }]
  return kubectl.ok('create -f -', JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec: { containers, ...spec } }))
}
const statusOf = async (name) => JSON.parse(await kubectl.ok(`get pod ${name} -o json`)).status
const wait = (object, condition) => kubectl.ok(`wait ${object} --for=${condition} --timeout=60s`)
const sh = async (name, script) => (await run(['exec', name, '--', 'sh', '-c', script], { kubeconfig })).stdout
const idle = 'trap exit TERM; sleep 999 & wait'

await t.test('bad options are refused with their cause', async (t) => {
  const refusal = async (...args) => (await host.troupe(args).exited).stderr
  t.match(await refusal('up', '--runtime', 'cri'), /needs --advertise-address/)
  t.match(await refusal('up', '--container-runtime-endpoint', 'unix:///run/absent'), /needs --runtime cri/)
  t.match(
    await refusal(...upArguments, '--ephemeral', '--container-runtime-endpoint', 'unix:///run/absent'),
    /absent: the socket does not exist/,
  )
})

await t.test('a pod gets its address, hostPort and volumes', async (t) => {
  t.match(await up(), /"name": ?"cri"/)
  const volumeMounts = [{ name: 'site', mountPath: '/www', subPath: 'www' }]
  const init = { name: 'init', image: busyboxImage, command: ['sh', '-c', 'echo page >/www/index.html'], volumeMounts }
  const livenessProbe = { exec: { command: ['true'] }, periodSeconds: 1, failureThreshold: 1, timeoutSeconds: 60 }
  const readinessProbe = { httpGet: { port: 80 }, periodSeconds: 1, timeoutSeconds: 20 }
  const container = { volumeMounts, livenessProbe, readinessProbe, ports: [{ containerPort: 80, hostPort: 8080 }] }
  await create('web', `httpd -h /www; ${idle}`, container, {
    initContainers: [init],
    volumes: [{ name: 'site', emptyDir: { medium: 'Memory' } }],
  })
  await wait('pod/web', 'condition=Ready')
  const { podIP, containerStatuses } = await statusOf('web')
  t.match(containerStatuses[0].containerID, /^containerd:\/\/\w{64}$/)
  t.equal(await sh('web', 'hostname -i'), `${podIP}\n`)
  t.match(await sh('web', 'grep serviceaccount /proc/mounts'), /^tmpfs .* ro,/)
  t.equal(await (await fetch(`http://${host.address}:8080`)).text(), 'page\n')
})

await t.test('a log shipper finds the logs, and cAdvisor has measurements', async (t) => {
  const volumes = [{ name: 'logs', hostPath: { path: '/var/log' } }]
  await create('shipper', `echo hello; ${idle}`, { volumeMounts: [{ name: 'logs', mountPath: '/var/log', readOnly: true }] }, { volumes })
  const read = async () => (await sh('shipper', 'cat /var/log/containers/shipper_default_main-*.log')) || undefined
  t.match(await until('the link leads to the log', read, 60_000), / stdout F hello\n$/)
  const metrics = await kubectl.ok('get --raw /api/v1/nodes/solo/proxy/metrics/cadvisor')
  for (const name of ['memory_rss', 'threads', 'network_receive_bytes_total'])
    t.match(metrics, new RegExp(`^container_${name}\\{.*pod="web"\\} [1-9]`, 'm'))
  await kubectl.ok('delete pod shipper')
})

await t.test('a private image needs its pull secret, and an unsupported field is named', async (t) => {
  const image = 'private.test/library/busybox'
  const { username, password } = registryAccount
  await kubectl.ok(
    `create secret docker-registry login --docker-server=private.test --docker-username=${username} --docker-password=${password}`,
  )
  await create('anonymous', idle, { image })
  await create('private', idle, { image }, { imagePullSecrets: [{ name: 'login' }], hostNetwork: true })
  await create('userns', idle, {}, { hostUsers: false })
  await wait('pod/private', 'condition=Ready')
  t.match(await statusOf('private'), { podIP: host.address, containerStatuses: [{ imageID: `${image}@sha256:` }] })
  const waiting = (name) => until(`${name} fails`, async () => (await statusOf(name)).containerStatuses[0].state.waiting.message, 60_000)
  t.match(await waiting('anonymous'), /authorization failed|401/)
  t.match(await waiting('userns'), /Cannot apply spec.hostUsers/)
  await kubectl.ok('delete pod anonymous userns')
})

await t.test('pods outlive the kubelet and containerd, and what happened meanwhile is caught up', async (t) => {
  const gate = { volumes: [{ name: 'gate', hostPath: { path: '/run/gate' } }], restartPolicy: 'Never' }
  await create('job', 'until [ -e /gate/open ]; do sleep 0.2; done; exit 3', { volumeMounts: [{ name: 'gate', mountPath: '/gate' }] }, gate)
  await wait('pod/job', 'condition=Ready')
  const before = await statusOf('web')
  t.has(await host.troupe(['kill', 'kubelet-solo']).exited, { code: 0 })
  await until('the kubelet is back', async () => (await sh('web', 'echo up')) === 'up\n')
  await containerd.kill()
  await wait('node/solo', 'condition=Ready=false')
  await host.ok('touch /run/gate/open')
  await kubectl.ok('delete pod private --wait=false')
  t.match(await kubectl.ok('get node solo -o json'), /Cannot reach the container runtime/)
  t.ok((await statusOf('private')).containerStatuses[0].state.running, 'no exit is invented')
  await containerd.start()
  await Promise.all([
    wait('node/solo', 'condition=Ready'),
    wait('pod/private', 'delete'),
    wait('pod/job', 'jsonpath={.status.phase}=Failed'),
  ])
  // containerd 2 discards the shim of a container that ended while it was down, and the exit code with it.
  const exitCode = containerd.log().includes('cleaning leaked shim process') ? 255 : 3
  t.equal((await statusOf('job')).containerStatuses[0].state.terminated.exitCode, exitCode)
  await wait('pod/web', 'condition=Ready')
  t.has(await statusOf('web'), { podIP: before.podIP, containerStatuses: [{ containerID: before.containerStatuses[0].containerID }] })
})

await t.test('after a reboot, a pod starts again with its init containers', async (t) => {
  await host.kill()
  await host.boot()
  await containerd.start()
  t.match(await up(), /"server"/)
  await wait('pod/web', 'jsonpath={.status.containerStatuses[0].restartCount}=1')
  await wait('pod/web', 'condition=Ready')
  t.equal(await sh('web', 'cat /www/index.html'), 'page\n')
  t.has(await statusOf('job'), { phase: 'Failed' })
})

await t.test('deleted pods leave nothing on the host', async (t) => {
  await kubectl.ok('delete pods --all')
  const leftovers =
    'cd cluster.node/kubelet; find pods logs cri -mindepth 1; find /sys/fs/cgroup -name "pod*"; ctr -n k8s.io containers ls -q'
  await until('they are removed', async () => (await host.ok(leftovers)) === '', 30_000).catch(() => {})
  t.equal(await host.ok(leftovers), '')
  t.notMatch(await host.ok('cat /proc/mounts'), /kubelet|netns\/cni/)
  t.has(await host.troupe(['down']).exited, { code: 0 })
})
