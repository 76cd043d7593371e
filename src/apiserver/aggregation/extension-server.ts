/** An extension server as its APIService describes it: what it serves, and how it is reached. */
import type { APIService } from '../../api/types/apiregistration-v1.js'
import { textOfBase64 } from '../../base/bytes.js'
import type { RemoteEndpoint } from '../authn/protocol.js'
import type { ServicePort } from '../egress/service-address.js'
import type { User } from '../pipeline/request.js'
import type { HeaderValues } from '../ports/outbound.js'

/** By which extension servers know this one; both PEM. They are told who vouches for it by a ConfigMap. */
export interface ProxyClient {
  readonly certificate: string
  readonly key: string
}

export interface ExtensionServer {
  /** Of its APIService. */
  readonly name: string
  readonly group: string
  readonly version: string
  readonly service: ServicePort
  readonly endpoint: RemoteEndpoint
  readonly available: boolean
  readonly groupPriority: number
  readonly versionPriority: number
}

const httpsPort = 443

/** Undefined for an APIService of what is served here. */
export function extensionServerOf(object: APIService, client: ProxyClient | undefined): ExtensionServer | undefined {
  const { metadata, spec, status } = object
  if (!spec?.service) return undefined
  const { name = '', namespace = '', port = httpsPort } = spec.service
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
    available: status?.conditions?.some(({ type, status: is }) => type === 'Available' && is === 'True') ?? false,
    groupPriority: spec.groupPriorityMinimum,
    versionPriority: spec.versionPriority,
  }
}

/** The headers that say who asks (client-go transport SetAuthProxyHeaders). */
export function userHeaders({ name, uid, groups, extra = {} }: User): HeaderValues {
  const headers: Record<string, string | readonly string[]> = { 'x-remote-user': name }
  if (uid) headers['x-remote-uid'] = uid
  if (groups.length > 0) headers['x-remote-group'] = groups
  for (const [key, values] of Object.entries(extra)) headers[`x-remote-extra-${escaped(key)}`] = values
  return headers
}

/** Keys in lower case, percent-encoded where a header's name could not have them. */
function escaped(key: string): string {
  const bytes = new TextEncoder().encode(key.toLowerCase())
  return Array.from(bytes, (byte) => {
    const character = String.fromCharCode(byte)
    return /[A-Za-z0-9!#$&'*+.^_`|~-]/.test(character) ? character : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`
  }).join('')
}
