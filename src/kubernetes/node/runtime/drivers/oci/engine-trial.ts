import { messageOf } from '../../../../../base/errors.js'
import type { Host } from './host.js'
import { startPause } from './sandbox.js'

/** Runs one pause container. An engine that cannot do that fails the server's start, so that the cluster can use another runtime. */
export async function tryEngine(host: Host): Promise<void> {
  const [engine] = host.engines
  const names = { node: '', namespace: '', name: 'trial', uid: 'trial', hostname: 'trial' }
  const config = { ...names, attempt: 0, ip: '', hostNetwork: false, logDirectory: '', labels: {} }
  const pause = await startPause(host, { id: 'trial', engine, config, network: undefined }).catch((error: unknown) => {
    throw new Error(`${engine}: ${messageOf(error)}`)
  })
  await pause.stop()
}
