/** The `kube-apiserver` launcher: runs a cluster that is configured by kube-apiserver's flags. */
import { once } from 'node:events'
import { describeCrashes } from '../../base/crash-report.js'
import { CodedError } from '../../base/errors.js'
import { disabledBy } from '../../cluster/config/controller-list.js'
import { createCluster } from '../../index.js'
import { createLogWriter } from '../log-writer.js'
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
  const dataDir = await launcherDataDir(servers)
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
  if (!signal.aborted) await once(signal, 'abort')
  await cluster.stop()
  if (cluster.crashes().length > 0) warn(describeCrashes(cluster.crashes()))
}
