/** Prepares the etcd API: a free port for each replica, and the keys and certificates in the data directory's etcd/ folder. */
import { join } from 'node:path'
import type { ClusterSettings } from '../../../config/options.js'
import type { DataDir } from '../../drivers/data-dir.js'
import { probePorts } from '../../drivers/port.js'
import type { Warn } from '../../pki/drivers/kept-certificates.js'
import { etcdFiles, keptEtcdPki } from '../../pki/drivers/pki-folders.js'
import type { EtcdAccess, EtcdPki, PkiRequest } from '../../pki/pki.js'
import { type ClusterEnvironment, urlsOf } from '../../topology/topology.js'

export interface EtcdOpening {
  readonly access: EtcdAccess
  readonly listening: NonNullable<ClusterEnvironment['etcd']>
}

/** Undefined if `etcdPort` is not set. Throws 'ListenFailed' if a port is unavailable. */
export async function openEtcd(
  dataDir: DataDir,
  settings: ClusterSettings,
  request: PkiRequest,
  warn?: Warn,
): Promise<EtcdOpening | undefined> {
  const { etcdPort, replicas, host } = settings
  if (etcdPort === undefined) return undefined
  const ports = await probePorts(host, etcdPort, replicas)
  const directory = join(dataDir.path, 'etcd')
  const pki = await keptEtcdPki(dataDir, request, warn)
  const path = (name: keyof EtcdPki): string => join(directory, etcdFiles[name])
  const access: EtcdAccess = {
    endpoints: urlsOf(host, ports),
    ca: path('caCertificate'),
    certificate: path('clientCertificate'),
    key: path('clientKey'),
  }
  return { access, listening: { ports, pki } }
}
