/** An extension API server, as described by its APIService. */

import { textOfBase64 } from '../../../base/bytes.js'
import type { APIService } from '../../api/types/apiregistration-v1.js'
import type { RemoteEndpoint } from '../authn/protocol.js'
import type { ServicePort } from '../egress/service-address.js'
import type { User } from '../pipeline/request.js'
import type { HeaderValues } from '../ports/outbound.js'

/** The client certificate and key (PEM) presented to extension servers. They read its CA from a ConfigMap (authentication-config.ts). */
export interface ProxyClient {
  readonly certificate: string
  readonly key: string
}

export interface ExtensionServer {
  /** The APIService's name. */
  readonly name: string
  readonly group: string
  readonly version: string
  readonly service: ServicePort
  readonly endpoint: RemoteEndpoint
  readonly available: boolean
  /** Its pods are simulated, so it is available without being called. */
  readonly simulated: boolean
  readonly groupPriority: number
  readonly versionPriority: number
}

const httpsPort = 443
/** The reason in the Available condition of a server whose pods are simulated. */
export const simulatedReason = 'Simulated'

/** Returns undefined for a local APIService. */
export function extensionServerOf(object: APIService, client: ProxyClient | undefined): ExtensionServer | undefined {
  const { metadata, spec, status } = object
  if (!spec?.service) return undefined
  const { name = '', namespace = '', port = httpsPort } = spec.service
  const available = status?.conditions?.find(({ type, status: is }) => type === 'Available' && is === 'True')
  return {
    name: metadata.name ?? '',
    group: spec.group ?? '',
    version: spec.version ?? '',
    service: { name, namespace, port },
    endpoint: {
      url: `https://${name}.${namespace}.svc:${port}`,
      serverName: `${name}.${namespace}.svc`,
      ...(spec.caBundle ? { ca: textOfBase64(spec.caBundle) } : {}),
      ...(spec.insecureSkipTLSVerify ? { insecure: true } : {}),
      ...client,
    },
    available: available !== undefined,
    simulated: available?.reason === simulatedReason,
    groupPriority: spec.groupPriorityMinimum,
    versionPriority: spec.versionPriority,
  }
}

/** The headers that pass the user's identity to an extension server (client-go transport SetAuthProxyHeaders). */
export function userHeaders({ name, uid, groups, extra = {} }: User): HeaderValues {
  const headers: Record<string, string | readonly string[]> = { 'x-remote-user': name }
  if (uid) headers['x-remote-uid'] = uid
  if (groups.length > 0) headers['x-remote-group'] = groups
  for (const [key, values] of Object.entries(extra)) headers[`x-remote-extra-${escaped(key)}`] = values
  return headers
}

/** Lower-cases a key and percent-encodes the characters that a header name cannot contain. */
function escaped(key: string): string {
  const bytes = new TextEncoder().encode(key.toLowerCase())
  return Array.from(bytes, (byte) => {
    const character = String.fromCharCode(byte)
    return /[A-Za-z0-9!#$&'*+.^_`|~-]/.test(character) ? character : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`
  }).join('')
}
