/** The three PKIs of a data directory: pki/, front-proxy/ and etcd/. */

import { kubeconfigKey } from '../../../../base/pki/drivers/client-key.js'
import type { DataDir } from '../../drivers/data-dir.js'
import type { EtcdPki, FrontProxyPki, Pki, PkiRequest } from '../pki.js'
import { keptCertificates, type PkiFolder, type Warn } from './kept-certificates.js'
import { createEtcdPki, createFrontProxyPki, createPki, profiles } from './pki.js'

const caFiles = { caCertificate: 'ca.crt', caKey: 'ca.key' }

export async function keptPki(dataDir: DataDir, request: PkiRequest, warn?: Warn): Promise<Pki> {
  const folder: PkiFolder<keyof Pki> = {
    name: 'pki',
    files: {
      ...caFiles,
      serverCertificate: 'apiserver.crt',
      serverKey: 'apiserver.key',
      adminCertificate: 'admin.crt',
      adminKey: 'admin.key',
      serviceAccountKey: 'sa.key',
    },
    rootKeys: ['caKey', 'serviceAccountKey'],
    leaves: [
      { certificate: 'serverCertificate', key: 'serverKey', profile: profiles.apiServer(request) },
      { certificate: 'adminCertificate', key: 'adminKey', profile: profiles.admin },
    ],
    dependent: 'kubeconfig',
    create: () => createPki(request),
  }
  const pki = await keptCertificates(dataDir, folder, warn)
  // An older data directory has this key in PKCS #8.
  return { ...pki, adminKey: kubeconfigKey(pki.adminKey) }
}

export async function keptFrontProxy(dataDir: DataDir, clusterName: string, warn?: Warn): Promise<FrontProxyPki> {
  const folder: PkiFolder<keyof FrontProxyPki> = {
    name: 'front-proxy',
    files: { ...caFiles, certificate: 'client.crt', key: 'client.key' },
    rootKeys: [],
    leaves: [{ certificate: 'certificate', key: 'key', profile: profiles.frontProxy }],
    create: () => createFrontProxyPki({ clusterName }),
  }
  return withoutCaKey(await keptCertificates(dataDir, folder, warn))
}

export const etcdFiles = {
  ...caFiles,
  serverCertificate: 'server.crt',
  serverKey: 'server.key',
  clientCertificate: 'client.crt',
  clientKey: 'client.key',
}

export async function keptEtcdPki(dataDir: DataDir, request: PkiRequest, warn?: Warn): Promise<EtcdPki> {
  const folder: PkiFolder<keyof EtcdPki> = {
    name: 'etcd',
    files: etcdFiles,
    rootKeys: [],
    leaves: [
      { certificate: 'serverCertificate', key: 'serverKey', profile: profiles.etcdServer(request) },
      { certificate: 'clientCertificate', key: 'clientKey', profile: profiles.etcdClient },
    ],
    create: () => createEtcdPki(request),
  }
  return withoutCaKey(await keptCertificates(dataDir, folder, warn))
}

/** No actor signs with these CAs, so none receives their keys. */
const withoutCaKey = <T extends Pick<Pki, 'caKey'>>({ caKey: _, ...rest }: T): Omit<T, 'caKey'> => rest
