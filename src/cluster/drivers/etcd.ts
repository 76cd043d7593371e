/** What serving etcd's API takes besides the replicas: ports that are free, and keys and certificates in the data directory's folder etcd/. */
import { join } from 'node:path'
import type { ClusterSettings } from '../options.js'
import type { EtcdAccess, EtcdPki, PkiRequest } from '../pki.js'
import { type Surroundings, urlsOf } from '../topology.js'
import type { DataDir } from './data-dir.js'
import type { Warn } from './kept-certificates.js'
import { etcdFiles, keptEtcdPki } from './pki-folders.js'
import { probePorts } from './port.js'

export interface EtcdOpening {
  readonly access: EtcdAccess
  readonly listening: NonNullable<Surroundings['etcd']>
}

/** Undefined unless it was asked for. Throws 'ListenFailed' when a port cannot be had. */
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
