/** The `kube-apiserver` launcher: runs a cluster that is configured by kube-apiserver's flags. */
import { once } from 'node:events'
import { describeCrashes } from '../../base/crash-report.js'
import { CodedError, messageOf } from '../../base/errors.js'
import { createLogWriter } from '../../base/platform/log-writer.js'
import { disabledBy } from '../../cluster/config/controller-list.js'
import { type Cluster, createCluster } from '../../library/index.js'
import { launcherDataDir } from './etcd.js'
import { dropHarmless, type Warn } from './flags.js'
import { readApiServerFlags, storageFormatFlags } from './kube-apiserver-flags.js'
import type { Settings } from './launchers.js'

const writeLog = createLogWriter(process.stderr)

export async function runApiServer(args: readonly string[], settings: Settings, warn: Warn, signal: AbortSignal): Promise<void> {
  const { controllers, nodes, kubernetesVersion } = settings
  const given = readApiServerFlags(args, warn)
  const { 'etcd-servers': servers, 'etcd-cafile': ca, 'etcd-certfile': certificate, 'etcd-keyfile': key, ...flags } = given
  if (!servers) throw new CodedError('InvalidOption', '--etcd-servers is required')
  const dataDir = await launcherDataDir(servers, signal)
  const etcd = { endpoints: servers.split(','), ...(ca && { ca }), ...(certificate && { certificate }), ...(key && { key }) }
  const cluster = await createCluster({
    name: 'envtest',
    runtime: 'sim',
    nodes,
    spares: 0,
    // envtest starts etcd with --unsafe-no-fsync, and deletes the directory afterwards.
    fsync: false,
    disable: disabledBy(controllers),
    // As upstream, a suite's --emulated-version replaces the version of the binary.
    ...(kubernetesVersion && !flags['emulated-version'] && { kubernetesVersion }),
    ...(dataDir ? { dataDir, replicas: 1 } : { store: { etcd } }),
    kubeApiServer: dataDir ? dropHarmless('kube-apiserver', storageFormatFlags, flags, warn) : flags,
    signal,
    onLog({ at, level, actor, message, fields }) {
      const text = fields ? `${message} ${JSON.stringify(fields)}` : message
      if (actor === 'cluster' && level === 'warn') warn(text)
      else writeLog(`${new Date(at).toISOString()} ${level} ${actor} ${text}`)
    },
  })
  const withdraw = await publishAsEnvtest(cluster).catch((error: unknown) =>
    writeLog(`troupe commands cannot reach this cluster: ${messageOf(error)}`),
  )
  if (!signal.aborted) await once(signal, 'abort')
  await cluster.stop()
  if (withdraw) await withdraw()
  if (cluster.crashes().length > 0) warn(describeCrashes(cluster.crashes()))
}

/** Registers the cluster as envtest.PID. The code loads only now, so that it does not delay the start. */
async function publishAsEnvtest(cluster: Cluster): Promise<() => Promise<void>> {
  const [{ publish }, { removeLeftovers }] = await Promise.all([
    import('../local-clusters/publish.js'),
    import('../local-clusters/registry.js'),
  ])
  // fabric8's kube-api-test stops its servers with SIGKILL.
  await removeLeftovers(cluster.name)
  const entry = { name: `${cluster.name}.${process.pid}`, ephemeral: true, startedAt: Date.now() }
  return (await publish(cluster, entry, () => process.kill(process.pid, 'SIGTERM'))).withdraw
}
