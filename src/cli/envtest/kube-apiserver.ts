/** The `kube-apiserver` launcher: runs a cluster that is configured by kube-apiserver's flags. */
import { once } from 'node:events'
import { describeCrashes } from '../../base/crash-report.js'
import { CodedError } from '../../base/errors.js'
import { flagCatalog } from '../../flags/catalog.js'
import { splitArguments } from '../../flags/parse.js'
import { type ClusterOptions, createCluster } from '../../index.js'
import { launcherDataDir } from './etcd.js'

/** What runs besides the API server. */
interface Extras {
  readonly controllers: boolean
  readonly nodes: number
}

export async function runApiServer(args: readonly string[], { controllers, nodes }: Extras, signal: AbortSignal): Promise<void> {
  const given = splitArguments(flagCatalog.kubeApiServer, args)
  const { 'etcd-servers': servers, 'etcd-cafile': ca, 'etcd-certfile': certificate, 'etcd-keyfile': key, ...flags } = given
  if (!servers) throw new CodedError('InvalidOption', '--etcd-servers is required')
  const dataDir = await launcherDataDir(servers)
  const etcd = { endpoints: servers.split(','), ...(ca && { ca }), ...(certificate && { certificate }), ...(key && { key }) }
  // envtest enables only RBAC. Troupe also requires the Node authorizer, which affects only kubelets.
  const modes = flags['authorization-mode']
  if (modes && !modes.split(',').includes('Node')) flags['authorization-mode'] = `Node,${modes}`
  const cluster = await createCluster({
    name: 'envtest',
    runtime: 'sim',
    nodes,
    spares: 0,
    disable: controllers ? [] : ['controllers', 'scheduler', 'dns'],
    ...(dataDir ? { dataDir, replicas: 1 } : { store: { etcd } }),
    kubeApiServer: flags,
    signal,
    onLog,
  })
  if (!signal.aborted) await once(signal, 'abort')
  await cluster.stop()
  if (cluster.crashes().length > 0) process.stderr.write(`${describeCrashes(cluster.crashes())}\n`)
}

const onLog: NonNullable<ClusterOptions['onLog']> = ({ at, level, actor, message, fields }) => {
  process.stderr.write(`${new Date(at).toISOString()} ${level} ${actor} ${message} ${fields ? JSON.stringify(fields) : ''}\n`)
}
