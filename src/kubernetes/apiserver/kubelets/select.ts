/** Decides from a Node whether its kubelet is reached by messages or HTTPS, at which address, and how it is verified. */

import type { Context } from '../../../kernel/context.js'
import { joinedLabel, kubeletServerName, transportAnnotation } from '../../api/meta/joined-nodes.js'
import type { Node } from '../../api/types/core-v1.js'
import type { CreateHeaderCompression } from '../../http/listener.js'
import { dialError } from '../../kubelet-api/backend.js'
import { kubeletName } from '../../kubelet-api/protocol.js'
import type { RemoteEndpoint } from '../authn/protocol.js'
import type { Forwarding } from '../ports/forwarding.js'
import type { NetworkAddress } from '../ports/outbound.js'
import type { Lookup } from '../watch-cache/lookup.js'
import { httpsKubelet } from './https.js'
import { defaultKubeletPort, type Kubelets } from './kubelet.js'
import { messageKubelet } from './messages.js'
import type { KubeletClientPki, KubeletClientSettings } from './protocol.js'

export interface KubeletsOptions {
  readonly context: Context
  readonly lookup: Lookup
  readonly compression: CreateHeaderCompression
  readonly forwarding?: Forwarding | undefined
  readonly kubeletClient?: KubeletClientSettings | undefined
  readonly kubeletPki?: KubeletClientPki | undefined
}

/** Addresses come first, as with kubeadm, because node names often do not resolve. */
const addressTypesDefault = ['InternalIP', 'ExternalIP', 'Hostname', 'InternalDNS', 'ExternalDNS']
const timeoutMsDefault = 5_000

export function createKubelets({ context, lookup, compression, forwarding, kubeletClient = {}, kubeletPki }: KubeletsOptions): Kubelets {
  const { ca, client = kubeletPki?.client, timeoutMs = timeoutMsDefault } = kubeletClient
  // Each endpoint object has its own connection pool. The address is in the Node's status, which many DaemonSets may write.
  const trusting = (ca?: string): RemoteEndpoint => ({
    url: 'https://kubelet',
    hasUntrustedAddress: true,
    ...client,
    ...(ca ? { ca } : { insecure: true }),
  })
  const unverified = trusting()
  const standard = trusting(ca)
  const joined = trusting([kubeletPki?.ca, ca].join('\n'))
  return (name, options) => {
    const node = lookup.get<Node>({ group: '', resource: 'nodes' }, '', name)
    if (!forwarding || !node?.status?.addresses?.length || isLocal(node, context)) return messageKubelet(context, compression, name)
    const isJoined = node.metadata.labels?.[joinedLabel] !== undefined
    return httpsKubelet({
      forwarding,
      endpoint: options?.skipTlsVerify ? unverified : isJoined ? joined : standard,
      at: addressOf(node, kubeletClient),
      serverName: isJoined ? kubeletServerName(name) : undefined,
      connectTimeoutMs: timeoutMs,
    })
  }
}

/** The annotation covers a local kubelet that is down, whose address must not be dialled. */
function isLocal({ metadata }: Node, context: Context): boolean {
  return (
    metadata.annotations?.[transportAnnotation] === 'messages' || context.running().some(({ name }) => name === kubeletName(metadata.name))
  )
}

function addressOf(
  { status }: Node,
  { addressTypes = addressTypesDefault, port = defaultKubeletPort }: KubeletClientSettings,
): NetworkAddress {
  const known = status?.addresses ?? []
  const [found] = addressTypes.flatMap((wanted) => known.filter(({ type, address }) => type === wanted && address))
  if (found) return { host: found.address, port: status?.daemonEndpoints?.kubeletEndpoint?.Port || port }
  throw dialError(`no preferred addresses found; known addresses: [${known.map(({ type, address }) => `{${type} ${address}}`).join(' ')}]`)
}
