/** A Troupe node on upstream's control plane, which kubeadm configures. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { parse } from 'yaml'
import { until } from '../../support/cluster.js'
import { missingContainerd, startContainerd } from '../../support/containerd.js'
import { enterHostNetwork, startHost } from '../../support/hosts.js'
import { joinHost, webPod, webService } from '../../support/join.js'
import { noKubectl, shellFor } from '../../support/kubectl.js'
import { noTool } from '../../support/real-etcd.js'

const bin = process.env['TROUPE_UPSTREAM_BIN']
const noUpstream = !bin && 'TROUPE_UPSTREAM_BIN is not set: micromamba install -c conda-forge kubernetes-server'
await enterHostNetwork(noUpstream || missingContainerd || noTool('etcd') || noKubectl())
t.setTimeout(300_000)
const [plane, worker] = await Promise.all([startHost('plane'), startHost('worker')])
t.teardown(() => Promise.all([plane.kill(), worker.kill()]))
const kubeadm = (line) => plane.ok([join(bin, 'kubeadm'), ...line.split(' ')])
const kubectl = shellFor(plane.path('/etc/kubernetes/super-admin.conf'))

/** Runs the commands of kubeadm's static pods as plain processes. */
async function startControlPlane() {
  const config = {
    apiVersion: 'kubeadm.k8s.io/v1beta4',
    kind: 'ClusterConfiguration',
    kubernetesVersion: (await kubeadm('version -o short')).match(/v[\d.]+/)[0],
    encryptionAlgorithm: 'ECDSA-P256',
    networking: { podSubnet: '10.50.0.0/16', serviceSubnet: '10.60.0.0/16' },
    etcd: { external: { endpoints: ['http://127.0.0.1:2379'] } },
  }
  await plane.ok('cat >kubeadm.json', { input: JSON.stringify(config) })
  const phase = (name) => kubeadm(`init phase ${name} --config kubeadm.json`)
  const start = (name, ...flags) => {
    const { command } = parse(readFileSync(plane.path(`/etc/kubernetes/manifests/${name}.yaml`), 'utf8')).spec.containers[0]
    plane.spawn([join(bin, name), ...command.slice(1), ...flags])
  }
  plane.spawn(['etcd'])
  for (const name of ['certs all', 'kubeconfig all', 'control-plane all']) await phase(name)
  start('kube-apiserver')
  await until('the API server', () => kubectl.ok('get --raw /readyz'))
  start('kube-controller-manager', '--leader-elect=false', '--flex-volume-plugin-dir=/var/lib/flex')
  start('kube-scheduler', '--leader-elect=false')
  for (const name of ['upload-config all', 'bootstrap-token']) await phase(name)
  await kubectl.ok('wait --for=create serviceaccount/default --timeout=100s')
}

await Promise.all([startControlPlane(), startContainerd(worker)])
const printed = await kubeadm('token create --print-join-command')
const args = printed.replace('--discovery-token-ca', '--ca').trim().split(' ').slice(2)

await t.test('without access for the proxy, the join is refused with the commands that grant it', async (t) => {
  const refused = await worker.troupe(['join', ...args]).exited
  t.match(refused, { code: 10, stderr: /the proxy needs to watch/ })
  t.equal(await kubectl.ok('get nodes -o name'), '')
  for (const [, line] of refused.stderr.matchAll(/^ {2}kubectl (.*)$/gm)) await kubectl.ok(line)
})

await t.test('the node runs a pod, with logs, exec and a Service', async (t) => {
  await joinHost(worker, args)
  await kubectl.ok('create -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [webPod('web'), webService('web')] }))
  await kubectl.ok('wait --for=condition=Ready pod/web --timeout=90s')
  t.match(await kubectl.ok('get pod web -o jsonpath={.spec.nodeName},{.status.podIP}'), /^worker,10\.50\.0\./)
  t.match(await kubectl.ok('logs web'), 'started')
  t.match(await kubectl.ok('exec web -- cat /etc/resolv.conf'), 'nameserver 10.60.0.10')
  const address = await kubectl.ok('get service web -o jsonpath={.spec.clusterIP}')
  t.equal(await until('the Service', () => worker.ok(`timeout 3 busybox wget -qO- http://${address}`)), 'web')
  await kubectl.ok('delete pod web --grace-period=1 --timeout=60s')
})
