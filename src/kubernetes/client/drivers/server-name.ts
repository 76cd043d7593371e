import { isIP } from 'node:net'
import type { ConnectionOptions } from 'node:tls'

/** The TLS options for a kubeconfig's `tls-server-name`. An IP address is verified but not sent: SNI forbids it, and Node 26 throws. */
export function serverNameOptions(name: string | undefined): Pick<ConnectionOptions, 'servername' | 'checkServerIdentity'> {
  if (!name) return {}
  if (!isIP(name)) return { servername: name }
  // A static import would load the TLS module even for clients that use only a Unix socket.
  const { checkServerIdentity } = process.getBuiltinModule('node:tls')
  return { servername: '', checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate) }
}
