/**
 * `wide-nodes [ROW...]` times the features that need a running pod, on `oci` and on upstream's control plane and kubelet with containerd.
 * It needs root.
 */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { openImageStore } from '../../src/kubernetes/images/drivers/store.js'
import { createCluster } from '../../src/library/index.js'
import { busyboxImage, missingContainerd, startContainerd } from '../support/containerd.js'
import { bridgeAddress, enterHostNetwork, marker, missingForHosts, startHost } from '../support/hosts.js'
import { buildImage, ociArchiveOf } from '../support/image-builder.js'
import { baseLayer, recipes } from '../support/image-recipes.js'
import { startKubectl } from '../support/kubectl.js'
import { troupe } from '../support/troupe.js'
import { startUpstreamKubelet } from '../support/upstream-kubelet.js'
import { peerDirectory, startPeer } from './peer.js'
import { range, sideOf } from './wide/side.js'
import { chosen, reportRows, timesOf } from './wide/table.js'

const missing = missingForHosts() || missingContainerd
if (missing) throw new Error(missing)
await enterHostNetwork()
const scratch = process.env[marker]
process.env['HOME'] = scratch
// Each port forward adds a listener.
process.setMaxListeners(0)
const MiB = 2 ** 20

/** The pod is ready when `script` has run. It then serves /tmp on port 80. */
async function startPod({ request, until, kubectl }, namespace: string, script = 'true'): Promise<void> {
  const command = ['sh', '-c', `${script}; touch /tmp/done; exec httpd -f -h /tmp`]
  const pod = { metadata: { name: 'web' }, spec: { containers: [{ name: 'main', image: busyboxImage, command }] } }
  const path = `/api/v1/namespaces/${namespace}/pods`
  await until(
    path,
    1,
    ({ status }) => status.phase === 'Running',
    () => request('POST', path, pod),
  )
  await kubectl(['exec', '-n', namespace, 'web', '--', 'sh', '-c', 'until [ -e /tmp/done ]; do sleep 0.1; done'])
}

function expect(what: string, actual: number, expected: number): void {
  if (actual !== expected) throw new Error(`Expected ${expected} ${what}, but got ${actual}`)
}

/** Resolves with a function that returns the length of one of the pod's files. */
async function forward({ kubeconfigPath }, namespace: string) {
  const child = startKubectl(['port-forward', '-n', namespace, 'web', ':80'], { kubeconfig: kubeconfigPath })
  const [line] = await once(child.stdout, 'data')
  const [address] = /127\.0\.0\.1:\d+/.exec(line)
  process.on('exit', () => child.kill())
  return async (file: string) => (await (await fetch(`http://${address}/${file}`)).arrayBuffer()).byteLength
}

const rows = [
  {
    ...{ name: 'exec', what: 'commands with exec', size: 3, through: 'kubectl' },
    async prepare(side, size, namespace) {
      await startPod(side, namespace)
      return async () => {
        for (const _ of range(size)) await side.kubectl(['exec', '-n', namespace, 'web', '--', 'true'])
      }
    },
  },
  {
    ...{ name: 'exec-output', what: 'MiB of output from exec', size: 10, through: 'kubectl' },
    async prepare(side, size, namespace) {
      await startPod(side, namespace)
      const args = ['exec', '-n', namespace, 'web', '--', 'dd', 'if=/dev/zero', 'bs=1M', `count=${size}`]
      return async () => expect('bytes', (await side.kubectl(args)).length, size * MiB)
    },
  },
  {
    ...{ name: 'logs', what: 'lines of logs', size: 10_000, through: 'kubectl' },
    async prepare(side, size, namespace) {
      await startPod(side, namespace, `yes 'GET /index.html 200 from a browser' | head -n ${size}`)
      const lines = async (...flags) => (await side.kubectl(['logs', '-n', namespace, 'web', ...flags])).split('\n').length - 1
      await side.kubectl(['exec', '-n', namespace, 'web', '--', 'sleep', '2'])
      return async () => expect('lines', await lines(), size)
    },
  },
  {
    ...{ name: 'forward-requests', what: 'connections through port-forward', size: 30, through: 'kubectl' },
    async prepare(side, size, namespace) {
      await startPod(side, namespace, 'echo >/tmp/small')
      const download = await forward(side, namespace)
      return async () => {
        for (const _ of range(size)) expect('bytes', await download('small'), 1)
      }
    },
  },
  {
    ...{ name: 'forward-bytes', what: 'MiB through port-forward', size: 10, through: 'kubectl' },
    async prepare(side, size, namespace) {
      await startPod(side, namespace, `dd if=/dev/zero of=/tmp/large bs=1M count=${size}`)
      const download = await forward(side, namespace)
      return async () => expect('bytes', await download('large'), size * MiB)
    },
  },
  {
    ...{ name: 'import', what: 'files of 25 kB in an image, imported and started', size: 400, through: 'command' },
    async prepare(side, size, namespace) {
      const files = range(size).map((i) => ({ name: `app/${i >> 4}/${i}`, content: randomBytes(12_500).toString('hex') }))
      const [image, archive] = [`registry.test/${namespace}:1`, join(scratch, `${namespace}.tar`)]
      writeFileSync(archive, await ociArchiveOf(await buildImage([baseLayer(), files], { config: recipes.busybox.config }), [image]))
      const pod = { metadata: { name: 'app' }, spec: { containers: [{ name: 'main', image, command: ['sleep', '999'] }] } }
      const path = `/api/v1/namespaces/${namespace}/pods`
      return async () => {
        await side.importImage(archive)
        await side.until(
          path,
          1,
          ({ status }) => status.phase === 'Running',
          () => side.request('POST', path, pod),
        )
      }
    },
  },
]

async function timeAll(cluster, importImage): Promise<number[][]> {
  const side = { ...(await sideOf(cluster)), importImage }
  const times = []
  for (const row of picked) times.push(await timesOf(row, side))
  side.close()
  return times
}

async function onTroupe(): Promise<number[][]> {
  const archive = join(scratch, 'busybox.tar')
  writeFileSync(archive, await ociArchiveOf(await buildImage([baseLayer()], { config: recipes.busybox.config }), [busyboxImage]))
  await openImageStore().import(archive)
  await using cluster = await createCluster({ nodes: 1, runtime: 'oci', fsync: true })
  return await timeAll(cluster, async (file) => expect('as the exit code', (await troupe(['image', 'import', file], {})).code, 0))
}

async function onUpstream(): Promise<number[][]> {
  await using peer = await startPeer({ address: bridgeAddress, serverFlags: { 'kubelet-preferred-address-types': 'InternalIP' } })
  const host = await startHost('upstream')
  const containerd = await startContainerd(host, { podCidr: '10.250.0.0/24' })
  mkdirSync(host.path('/var/lib/kubelet'), { recursive: true })
  writeFileSync(host.path('/var/lib/kubelet/kubeconfig'), peer.kubeconfig)
  const open = { authentication: { anonymous: { enabled: true } }, authorization: { mode: 'AlwaysAllow' } }
  startUpstreamKubelet(host, peer, 'unused', open)
  return await timeAll(peer, (file) => containerd.ctr(['images', 'import', file])).finally(() => host.kill())
}

const picked = chosen(rows, process.argv.slice(2))
const ours = await onTroupe()
const theirs = peerDirectory ? await onUpstream() : []
reportRows(
  'wide-nodes',
  picked.map((row, i) => ({ row, ours: ours[i], theirs: theirs[i] })),
)
// kubectl's port forwards are still open.
process.exit()
