/** The part of a start that changes neither the host nor any Node: it checks the cluster and gets a client certificate. */

import { CodedError, messageOf } from '../../base/errors.js'
import type { Versioned } from '../../base/kubernetes-version.js'
import { createHttpTransport } from '../../kubernetes/client/drivers/http.js'
import { type NodeConnection, readNodeKubeconfig } from '../../kubernetes/client/drivers/node-kubeconfig.js'
import type { ClusterProfile } from '../threads/join-objects.js'
import { clientOf } from './api.js'
import { expiryOf, requestCertificate } from './certificates.js'
import { discover, fetchClusterInfo, pinnedCa } from './discovery.js'
import { routeTo } from './host.js'
import { readProfile, readVersion } from './profile.js'
import { checkNetwork, checkProxyAccess, findOwnNode } from './registration.js'
import type { NodeSettings } from './settings.js'
import type { JoinOptions } from './types.js'

export interface BootstrapRequest extends Pick<JoinOptions, 'token' | 'caCertHash'> {
  readonly settings: NodeSettings
  readonly id: string
  /** The kubeconfig of an earlier run. */
  readonly kubeconfig: string | undefined
  readonly signal: AbortSignal
  waitingFor(what: string): void
}

export interface Bootstrapped extends Versioned {
  readonly connection: NodeConnection
  readonly profile: ClusterProfile
  /** The address from which this host reaches the server. */
  readonly source: string
}

/** Undefined if the token must replace the stored credentials. */
async function storedConnection({
  kubeconfig,
  settings,
  token,
  caCertHash,
  signal,
}: BootstrapRequest): Promise<NodeConnection | undefined> {
  if (!kubeconfig) return undefined
  const unusable = (code: string, reason: string): undefined => {
    if (!token) throw new CodedError(code, `${reason}. Join again with a new token and the same data directory.`)
  }
  let stored: NodeConnection
  let expiry: number
  try {
    stored = readNodeKubeconfig(kubeconfig)
    expiry = expiryOf(stored.cert)
  } catch (error) {
    return unusable('DataDirUnusable', `${kubeconfig} is unreadable: ${messageOf(error)}`)
  }
  if (caCertHash) pinnedCa(stored.ca, caCertHash, "the data directory's")
  const server = [...new Set([...settings.servers, ...stored.server])]
  // For the clock check: with a wrong clock, valid certificates look expired.
  const { servers } = await fetchClusterInfo({ server, insecure: true }, signal)
  if (expiry > Date.now()) return { ...stored, server: servers }
  return unusable('CertificateExpired', `the node's certificate expired at ${new Date(expiry).toISOString()}`)
}

export async function bootstrap(request: BootstrapRequest): Promise<Bootstrapped> {
  const { settings, token = '', caCertHash = '', signal } = request
  const stored = await storedConnection(request)
  const { server, ca } = stored ?? (await discover(settings.servers, token, caCertHash, signal))
  const transport = createHttpTransport(stored ?? { server, ca, token })
  try {
    const client = clientOf(transport, signal)
    const profile = await readProfile(client)
    const kubernetesVersion = await readVersion(client)
    const { source, isLocal } = await routeTo(transport.server())
    checkNetwork(settings, profile, isLocal)
    await findOwnNode(client, settings.name, request.id)
    if (!stored) request.waitingFor('the client certificate (kubectl get csr)')
    const { cert, key } = stored ?? (await requestCertificate(client, settings.name, 'client', signal))
    transport.setCredentials({ cert, key })
    await checkProxyAccess(client, settings)
    return { profile, kubernetesVersion, source, connection: { server: [...new Set([transport.server(), ...server])], ca, cert, key } }
  } finally {
    transport.close()
  }
}
