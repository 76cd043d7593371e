/** A node's credentials: where they are stored, and how they and the list of API servers stay current. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { messageOf } from '../../base/errors.js'
import type { Logger } from '../../base/log.js'
import { selfSignedKeyPair } from '../../base/pki/drivers/self-signed.js'
import { createHttpTransport, type HttpTransport } from '../../kubernetes/client/drivers/http.js'
import { type NodeConnection, renderNodeKubeconfig } from '../../kubernetes/client/drivers/node-kubeconfig.js'
import { endpoints } from '../../kubernetes/client/resources.js'
import { batched } from '../../kubernetes/node/network/drivers/commands.js'
import { writePrivateFile } from '../threads/drivers/data-dir.js'
import type { ClusterProfile } from '../threads/join-objects.js'
import { urlsOf } from '../threads/topology/topology.js'
import { clientOf } from './api.js'
import { expiryOf, requestCertificate, rotate } from './certificates.js'
import type { NodeSettings } from './settings.js'

export const kubeconfigIn = (dataDir: string): string => join(dataDir, 'kubelet.conf')
export const servingFileIn = (dataDir: string): string => join(dataDir, 'kubelet-server.pem')

const serversMax = 16
const serversRefreshMs = 30_000

export interface CredentialsOwner {
  readonly settings: NodeSettings
  readonly profile: ClusterProfile
  readonly nodeIp: string
  readonly dataDir: string
}

export class Credentials {
  readonly transport: HttpTransport
  readonly #owner: CredentialsOwner
  #connection: NodeConnection
  /** The serving certificate followed by its key. */
  #serving = ''
  readonly #save = batched<void, void>(async () => {
    await writePrivateFile(servingFileIn(this.#owner.dataDir), this.#serving)
    await writePrivateFile(kubeconfigIn(this.#owner.dataDir), renderNodeKubeconfig(this.#connection))
  })

  constructor(connection: NodeConnection, owner: CredentialsOwner) {
    this.#connection = connection
    this.#owner = owner
    this.transport = createHttpTransport(connection)
  }

  get servers(): readonly string[] {
    return this.#connection.server
  }

  get certificates(): Readonly<Record<string, string>> {
    return { CA: this.#connection.ca, client: this.#connection.cert, serving: this.#serving }
  }

  /** Adds the serving certificate and the other API servers, and writes the files. */
  async complete(isRestart: boolean, signal: AbortSignal): Promise<void> {
    const readValid = async () => {
      const pem = await readFile(servingFileIn(this.#owner.dataDir), 'utf8')
      return expiryOf(pem) > Date.now() ? pem : ''
    }
    this.#serving = (isRestart && (await readValid().catch(() => ''))) || (await this.#obtainServing(signal))
    await this.#learnServers(signal)
    await this.#save()
  }

  /** Resolves when the signal is aborted. */
  async maintain(log: Pick<Logger, 'debug' | 'info' | 'warn'>, signal: AbortSignal): Promise<void> {
    const renewClient = async () => {
      const pair = await requestCertificate(clientOf(this.transport, signal), this.#owner.settings.name, 'client', signal)
      this.#connection = { ...this.#connection, ...pair }
      this.transport.setCredentials(pair)
      await this.#save()
      return pair.cert
    }
    const renewServing = async () => {
      this.#serving = await this.#obtainServing(signal)
      await this.#save()
      return this.#serving
    }
    const followServers = async () => {
      while (!signal.aborted)
        try {
          await delay(serversRefreshMs, undefined, { signal })
          if (await this.#learnServers(signal)) await this.#save()
        } catch (error) {
          if (!signal.aborted) log.debug('Cannot update the list of API servers', { error: messageOf(error) })
        }
    }
    await Promise.all([
      rotate({ usage: 'client', cert: this.#connection.cert, renew: renewClient }, log, signal),
      rotate({ usage: 'server', cert: this.#serving, renew: renewServing }, log, signal),
      followServers(),
    ])
  }

  async #obtainServing(signal: AbortSignal): Promise<string> {
    const { profile, settings, nodeIp } = this.#owner
    // As on a kubeadm control plane by default.
    if (!profile.approvesServingCertificates) {
      const { certificate, key } = selfSignedKeyPair(settings.name, [nodeIp])
      return certificate + key
    }
    const { cert, key } = await requestCertificate(clientOf(this.transport, signal), settings.name, 'server', signal)
    return cert + key
  }

  /** Whether the list changed. Servers that are down stay at its end, since they may be the first to return. */
  async #learnServers(signal: AbortSignal): Promise<boolean> {
    if (this.#owner.profile.network !== 'multi-host') return false
    const { subsets = [] } = await clientOf(this.transport, signal).get(endpoints, 'kubernetes', { namespace: 'default' })
    const live = subsets.flatMap(({ addresses = [], ports = [] }) =>
      addresses.flatMap(({ ip }) =>
        urlsOf(
          ip,
          ports.map(({ port }) => port),
        ),
      ),
    )
    const known = this.#connection.server
    // A restarted actor begins with the first, so that is the one known to work.
    const server = [...new Set([this.transport.server(), ...this.#owner.settings.servers, ...live, ...known])].slice(0, serversMax)
    this.#connection = { ...this.#connection, server }
    this.transport.setServers(server)
    return server.join() !== known.join()
  }
}
