/** `troupe store serve`: runs only the store, behind the etcd API, until it is interrupted. */

import { resolve } from 'node:path'
import { createStore } from '../../index.js'
import { onInterrupt } from '../interrupt.js'
import { print } from '../output.js'

export interface ServeOptions {
  readonly etcdPort: number
  readonly dataDir?: string
  readonly replicas: number
  readonly host: string
  readonly json?: boolean
}

export async function serve({ etcdPort, dataDir, replicas, host, json = false }: ServeOptions): Promise<number> {
  const { signal, stopped } = onInterrupt()
  const store = await createStore({
    etcdPort,
    replicas,
    host,
    signal,
    ...(dataDir === undefined ? {} : { dataDir: resolve(dataDir) }),
  })
  print({ ...store.etcd, dataDir: store.dataDir, pid: process.pid }, json, ({ endpoints, ca, certificate, key }) =>
    [
      'export ETCDCTL_API=3',
      `export ETCDCTL_ENDPOINTS=${endpoints.join(',')}`,
      `export ETCDCTL_CACERT=${ca}`,
      `export ETCDCTL_CERT=${certificate}`,
      `export ETCDCTL_KEY=${key}`,
    ].join('\n'),
  )
  const code = await stopped
  await store.stop()
  return code
}
