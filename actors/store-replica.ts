/** Worker entry of a store replica. It keeps its data in files, and can serve etcd's API on a port. */
import { runActor } from '../src/kernel/thread/entry.js'
import { type StorePorts, storeActor } from '../src/store/actor.js'
import { openDisk } from '../src/store/drivers/disk.js'

/** The gRPC server is kept out of this bundle and imported only if a port is configured. */
const serveEtcd: StorePorts['serveEtcd'] = async (...args) => {
  const url = new URL('../src/store/etcd/drivers/server.js', import.meta.url)
  const tlsUrl = new URL('../src/base/pki/drivers/client-certificates.js', import.meta.url)
  const { serveEtcd } = (await import(url.href)) as typeof import('../src/store/etcd/drivers/server.js')
  const { createMutualTlsServer } = (await import(tlsUrl.href)) as typeof import('../src/base/pki/drivers/client-certificates.js')
  return serveEtcd(...args, createMutualTlsServer)
}

void runActor(storeActor, { openDisk, serveEtcd })
