/** The parts of a cluster's address plan that depend on what this machine allows. */
import { type NameServer, nameServerOf } from '../name-server.js'
import type { ClusterSettings } from '../options.js'
import { probePort } from './port.js'

export async function placeNameServer(settings: ClusterSettings): Promise<NameServer | undefined> {
  const at = nameServerOf(settings)
  if (!at) return undefined
  const hasProxies = settings.components?.hasProxies !== false
  if (settings.runtime !== 'process')
    return { ...at, endpoint: at.ip, ip: '127.0.0.1', port: await probePort('127.0.0.1', 0), isServed: hasProxies }
  return { ...at, isServed: hasProxies && (await probePort(at.service, 53).catch(() => 0)) === 53 }
}
