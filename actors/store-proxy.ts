/** Worker entry of the store proxy, which replaces the replicas when the cluster uses an external etcd. */

import { runActor } from '../src/kernel/thread/entry.js'
import { type StoreProxyPorts, storeProxyActor } from '../src/store/etcd/proxy/actor.js'

/** The gRPC client is imported on first use and kept out of this bundle, which loads faster without it. */
const openLink: StoreProxyPorts['openLink'] = async (target) => {
  const url = new URL('../src/store/etcd/drivers/client.js', import.meta.url)
  const { openLink } = (await import(url.href)) as typeof import('../src/store/etcd/drivers/client.js')
  return openLink(target)
}

void runActor(storeProxyActor, { openLink })
