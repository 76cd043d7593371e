/** `troupe store serve`: runs only the store, behind the etcd API, until it is interrupted. */

import { resolve } from 'node:path'
import { shellOf } from '../../base/shell.js'
import { createStore } from '../../library/index.js'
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
    Object.entries({ API: '3', ENDPOINTS: endpoints.join(','), CACERT: ca, CERT: certificate, KEY: key })
      .map(([name, value]) => shellOf(process).setVariable(`ETCDCTL_${name}`, value))
      .join('\n'),
  )
  const code = await stopped
  await store.stop()
  return code
}
