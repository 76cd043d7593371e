/** Upstream's control plane on three etcd members, for benchmarks that compare with it. `npm run bench -- --peer DIR` names its binaries. */
import { execFileSync, spawn } from 'node:child_process'
import { createPublicKey } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { probePort } from '../../src/cluster/threads/drivers/port.js'
import { createPki } from '../../src/cluster/threads/pki/drivers/pki.js'
import { renderKubeconfig } from '../../src/cluster/threads/pki/kubeconfig.js'
import { apiOf, until } from '../support/cluster.js'
import { realCluster } from '../support/real-etcd.js'
import { usageOf } from './usage.js'

export const peerDirectory = process.env['TROUPE_BENCH_PEER']

export const peerVersions = (directory: string): string[] =>
  [join(directory, 'kube-apiserver'), 'etcd'].map((program) => execFileSync(program, ['--version'], { encoding: 'utf8' }).split('\n')[0])

/** Chooses a port, and writes the files that apiServerFlags() names. */
export async function writeCredentials(path: (name: string) => string, address = '127.0.0.1') {
  const pki = await createPki({ clusterName: 'peer', dnsNames: ['localhost'], ipAddresses: [address] })
  const port = await probePort(address, 0)
  const kubeconfig = renderKubeconfig({ name: 'peer', server: `https://${address}:${port}`, pki })
  const publicKey = createPublicKey(pki.serviceAccountKey).export({ type: 'spki', format: 'pem' })
  for (const [name, text] of Object.entries({ ...pki, kubeconfig, publicKey })) writeFileSync(path(name), text)
  return { port, kubeconfig }
}

/** Resolves when the controllers work: the default service account exists. Client rate limits are raised, as Troupe has none. */
export async function startPeer({
  controllers = '*',
  bin = peerDirectory,
  members = 3,
  managerFlags = {},
  serverFlags = {},
  address = '127.0.0.1',
} = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'bench-peer-'))
  const path = (name: string) => join(directory, name)
  const { port, kubeconfig } = await writeCredentials(path, address)
  const etcd = await realCluster(directory, members)
  const api = apiOf(kubeconfig)
  const log = openSync(path('log'), 'a')
  const children = []
  const run = (program: string, flags: object) => {
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
    const child = spawn(resolve(bin, program), args, { stdio: ['ignore', log, log] })
    children.push({ child, exited: once(child, 'exit') })
  }
  const served = (url: string) => until(url, async () => (await api.request('GET', url)).status === 200, 30_000)
  const logTail = () => readFileSync(path('log'), 'utf8').slice(-2000)
  const stop = async () => {
    api.close()
    for (const { child } of children) child.kill('SIGKILL')
    await Promise.all([etcd.stop(), ...children.map(({ exited }) => exited)])
    rmSync(directory, { recursive: true, force: true })
  }
  try {
    await etcd.leader()
    run('kube-apiserver', { ...apiServerFlags(path, port, etcd.endpoints), 'bind-address': address, ...serverFlags })
    await served('/readyz')
    const client = { kubeconfig: path('kubeconfig'), 'leader-elect': false, 'secure-port': 0, 'kube-api-qps': 5000, 'kube-api-burst': 5000 }
    run('kube-controller-manager', {
      ...client,
      ...managerFlags,
      controllers,
      'service-account-private-key-file': path('serviceAccountKey'),
    })
    run('kube-scheduler', client)
    await served('/api/v1/namespaces/default/serviceaccounts/default')
  } catch (error) {
    const tail = logTail()
    await stop()
    throw new Error(`Upstream's control plane did not start:\n${tail}`, { cause: error })
  }
  return {
    kubeconfig,
    kubeconfigPath: path('kubeconfig'),
    run,
    logTail,
    hasFailed: () => children.some(({ child }) => child.exitCode !== null),
    usage: () => usageOf([...etcd.pids, ...children.map(({ child }) => child.pid)]),
    stop,
    [Symbol.asyncDispose]: stop,
  }
}

export const apiServerFlags = (path: (name: string) => string, port: number, etcd: readonly string[]) => ({
  'etcd-servers': etcd.map((endpoint) => `http://${endpoint}`).join(','),
  'bind-address': '127.0.0.1',
  'advertise-address': '127.0.0.1',
  'endpoint-reconciler-type': 'none',
  'secure-port': port,
  'authorization-mode': 'Node,RBAC',
  'client-ca-file': path('caCertificate'),
  'tls-cert-file': path('serverCertificate'),
  'tls-private-key-file': path('serverKey'),
  'service-account-issuer': 'https://kubernetes.default.svc',
  'service-account-key-file': path('publicKey'),
  'service-account-signing-key-file': path('serviceAccountKey'),
  'service-cluster-ip-range': '10.96.0.0/16',
})
