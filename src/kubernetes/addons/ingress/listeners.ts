/** Chooses the HTTP and HTTPS ports. */
import type { IngressPort } from '../../node/network/protocol.js'
import { listenAddress, type PortStatus } from './class.js'
import type { Notice } from './routing-table.js'
import type { IngressServer, Scheme } from './server.js'

export interface Listener extends PortStatus {
  readonly notice?: Notice
}

export const standardPorts = { http: 80, https: 443 } as const
/** Port 80 becomes 18080. Pods of the process runtime and port-forwards often need 8080. */
const fallbackOffset = 18_000
const fallbackPorts = 100

/** Pods use the host's ports, so that one URL works on both sides, and also the standard ones. `listeners` are HTTP and HTTPS. */
export function portsForPods(listeners: readonly Listener[]): IngressPort[] {
  const open = listeners.flatMap(({ port, error }, i) =>
    error ? [] : [{ port, standard: i === 0 ? standardPorts.http : standardPorts.https }],
  )
  const standard = open.filter((one) => !open.some(({ port }) => port === one.standard))
  return [
    ...open.map(({ port }) => ({ port, hostPort: port })),
    ...standard.map(({ port, standard }) => ({ port: standard, hostPort: port })),
  ]
}

/** A configured port has no fallback. `previous` is tried first where there is a choice, so that URLs survive a restart. */
export async function openListener(
  server: IngressServer,
  scheme: Scheme,
  configured: number | undefined,
  previous: number | undefined,
): Promise<Listener> {
  const standard = standardPorts[scheme]
  const fallbacks = Array.from({ length: fallbackPorts }, (_, i) => standard + fallbackOffset + i)
  const candidates = configured === undefined ? [standard, ...fallbacks] : [configured]
  if (previous && (configured === 0 || candidates.includes(previous))) candidates.unshift(previous)
  const failures: { readonly code: unknown; readonly message: string }[] = []
  const warning = (message: string): Notice => ({ type: 'Warning', reason: 'PortUnavailable', message })
  for (const candidate of new Set(candidates))
    try {
      const port = await server.listen(scheme, candidate)
      const conflict = failures.find(({ code }) => code !== 'EACCES')
      return conflict ? { port, notice: warning(`${conflict.message}. Using port ${port} instead`) } : { port }
    } catch (error) {
      const { code } = error as { code?: string }
      const cause = code === 'EADDRINUSE' ? 'the port is in use' : code === 'EACCES' ? 'permission denied' : code
      failures.push({ code, message: `Cannot listen on ${listenAddress}:${candidate}: ${cause}` })
    }
  const notice = warning(`${failures[0]?.message}. Choose another port with --addon-option ingress.${scheme}Port=PORT`)
  return { port: configured || standard, error: 'troupe.dev/PortUnavailable', notice }
}
