/** Creates, lists and deletes bootstrap tokens, which are Secrets in kube-system. */

import { sleep } from '../../../base/clock.js'
import { CodedError } from '../../../base/errors.js'
import { posixShell } from '../../../base/shell.js'
import { formatTime } from '../../../kubernetes/api/meta/time.js'
import type { Secret } from '../../../kubernetes/api/types/core-v1.js'
import { configMaps, resourceType, secrets } from '../../../kubernetes/client/resources.js'
import { bootstrapGroup, joinObjects } from '../join-objects.js'
import type { Started } from '../lifecycle.js'
import type { Connection } from './connection.js'
import { caCertHashOf, generateToken } from './drivers/bootstrap-secrets.js'
import type { CallOptions } from './options.js'
import type { CreatedToken, TokenInfo, TokenOptions } from './token-types.js'

const namespace = 'kube-system'
const type = 'bootstrap.kubernetes.io/token'
const dayMs = 86_400_000
const ttlMsMax = 3_650 * dayMs

function infoOf({ data = {} }: Secret): TokenInfo {
  const [id = '', expires, description] = ['token-id', 'expiration', 'description'].map((key) =>
    Buffer.from(data[key] ?? '', 'base64').toString(),
  )
  return { id, ...(expires ? { expires } : {}), ...(description ? { description } : {}) }
}

function obstacleTo({ settings: { components } }: Started, ttlMs: number): string | undefined {
  if (ttlMs !== 0 && !(Number.isFinite(ttlMs) && ttlMs >= 1_000 && ttlMs <= ttlMsMax))
    return 'its lifetime must be from 1 second to 10 years, or 0 for no limit'
  if (components?.apiServer.bootstrapTokens === false) return "kube-apiserver's --enable-bootstrap-token-auth is false"
  return components?.controllersOff.includes('bootstrap-signer-controller') ? 'bootstrap-signer-controller is disabled' : undefined
}

/** `now` is the cluster's time. */
export function createToken(connection: Connection, cluster: Started, now: number, options: TokenOptions = {}): Promise<CreatedToken> {
  const { client, clock } = connection
  const { settings, environment } = cluster
  const { ttlMs = dayMs, description } = options
  const server = settings.advertiseAddress ? `https://${settings.advertiseAddress}:${environment.port}` : cluster.server
  return connection.call('create a token', options, async (signal) => {
    const obstacle = obstacleTo(cluster, ttlMs)
    if (obstacle) throw new CodedError('InvalidOption', obstacle)
    for (const object of joinObjects(settings, environment, server)) {
      const resource = resourceType(object.apiVersion, `${object.kind.toLowerCase()}s`, object.kind, 'namespace' in object.metadata)
      await client.apply(resource, object, { fieldManager: 'troupe', force: true, signal })
    }
    const { id, secret } = generateToken()
    const stringData = {
      'token-id': id,
      'token-secret': secret,
      'usage-bootstrap-authentication': 'true',
      'usage-bootstrap-signing': 'true',
      'auth-extra-groups': bootstrapGroup,
      ...(ttlMs ? { expiration: formatTime(now + ttlMs) } : {}),
      ...(description ? { description } : {}),
    }
    const metadata = { namespace, name: `bootstrap-token-${id}` }
    const created = await client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata, type, stringData }, { signal })
    const expiresAt = clock.monotonic() + (ttlMs || Number.POSITIVE_INFINITY)
    const signature = async () =>
      (await client.get(configMaps, 'cluster-info', { namespace: 'kube-public', signal })).data?.[`jws-kubeconfig-${id}`]
    while (clock.monotonic() < expiresAt && !(await signature())) await sleep(clock, 20, signal)
    const token = `${id}.${secret}`
    const caCertHash = caCertHashOf(environment.pki.caCertificate)
    return {
      ...infoOf(created),
      token,
      server,
      caCertHash,
      joinCommand: `troupe join ${posixShell.word(server)} --token ${token} --ca-cert-hash ${caCertHash}`,
    }
  })
}

export function listTokens(connection: Connection, options: CallOptions = {}): Promise<TokenInfo[]> {
  return connection.call('list tokens', options, async (signal) =>
    (await connection.client.list(secrets, { namespace, fieldSelector: `type=${type}`, signal })).items.map(infoOf),
  )
}

export function deleteToken(connection: Connection, token: string, options: CallOptions = {}): Promise<void> {
  return connection.call('delete the token', options, async (signal) => {
    const id = /^([a-z0-9]{6})(\.[a-z0-9]{16})?$/.exec(token)?.[1]
    if (!id) throw new CodedError('InvalidOption', 'expected a token, or its id of 6 letters and digits')
    await connection.client.delete(secrets, `bootstrap-token-${id}`, { namespace, signal })
  })
}
