/** Obtains a node's certificates by CertificateSigningRequest, and renews them. Each has a new key, which stays on the host. */

import { generateKeyPairSync, randomBytes, randomInt, sign, X509Certificate } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { CodedError, messageOf } from '../../base/errors.js'
import type { Logger } from '../../base/log.js'
import { sec1 } from '../../base/pki/drivers/client-key.js'
import { writeCertificateRequest } from '../../base/pki/x509.js'
import { kubeletServerName } from '../../kubernetes/api/meta/joined-nodes.js'
import type { Client } from '../../kubernetes/client/client.js'
import { certificateSigningRequests } from '../../kubernetes/client/resources.js'
import { poll } from './api.js'

export interface KeyPair {
  readonly cert: string
  readonly key: string
}

export type Usage = 'client' | 'server'

const signers = { client: 'kubernetes.io/kube-apiserver-client-kubelet', server: 'kubernetes.io/kubelet-serving' }

export const expiryOf = (cert: string): number => Date.parse(new X509Certificate(cert).validTo)
const startOf = (cert: string): number => Date.parse(new X509Certificate(cert).validFrom)

function generateKey() {
  const pair = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  return { ...pair, key: sec1(pair.privateKey) }
}

/** Waits for approval until the signal is aborted. Throws 'JoinRefused' if the request is denied. */
export async function requestCertificate(client: Client, node: string, usage: Usage, signal: AbortSignal): Promise<KeyPair> {
  const { publicKey, privateKey, key } = generateKey()
  const request = writeCertificateRequest(
    {
      subject: { commonName: `system:node:${node}`, organizations: ['system:nodes'] },
      publicKey: publicKey.export({ type: 'spki', format: 'der' }),
      dnsNames: usage === 'server' ? [kubeletServerName(node)] : [],
    },
    (data) => sign('sha256', data, privateKey),
  )
  const { metadata } = await client.create(certificateSigningRequests, {
    apiVersion: 'certificates.k8s.io/v1',
    kind: 'CertificateSigningRequest',
    metadata: { name: `${node}-${usage}-${randomBytes(4).toString('hex')}` },
    spec: { request: btoa(request), signerName: signers[usage], usages: ['digital signature', `${usage} auth`] },
  })
  const cert = await poll(signal, async () => {
    const { status } = await client.get(certificateSigningRequests, metadata.name)
    const refusal = status?.conditions?.find(({ type }) => type === 'Denied' || type === 'Failed')
    if (refusal)
      throw new CodedError(
        'JoinRefused',
        `the certificate request ${metadata.name} is ${refusal.type}: ${refusal.message ?? refusal.reason}`,
      )
    return atob(status?.certificate ?? '')
  })
  if (startOf(cert) > Date.now())
    throw new CodedError(
      'ClockSkew',
      `the new certificate is valid only from ${new Date(startOf(cert)).toISOString()}: the signer's clock is ahead`,
    )
  return { cert, key }
}

export interface Rotation {
  readonly usage: Usage
  readonly cert: string
  /** Obtains and installs the next certificate. */
  renew(): Promise<string>
}

/** Renews after 70 to 90% of each certificate's life, as the kubelet does. Resolves when the signal is aborted. */
export async function rotate({ usage, cert, renew }: Rotation, log: Pick<Logger, 'info' | 'warn'>, signal: AbortSignal): Promise<void> {
  let expiry = expiryOf(cert)
  const dueFrom = (start: number) => start + (expiry - start) * (randomInt(700, 900) / 1_000)
  let due = dueFrom(startOf(cert))
  let failures = 0
  while (!signal.aborted)
    try {
      // In short steps, because timers stop while a host is suspended.
      await delay(Math.min(Math.max(due - Date.now(), 100), 60_000), undefined, { signal })
      if (Date.now() < due) continue
      expiry = expiryOf(await renew())
      // Not from the certificate's start, which is backdated: a short-lived one would be due at once.
      due = Math.max(dueFrom(Date.now()), Date.now() + 1_000)
      failures = 0
      log.info(`Renewed the ${usage} certificate`, { expires: new Date(expiry).toISOString() })
    } catch (error) {
      if (signal.aborted) return
      due = Date.now() + Math.min(500 * 2 ** failures++, 60_000)
      const outlook = usage === 'client' && Date.now() > expiry ? 'it has expired, so join again with a new token' : 'retrying'
      log.warn(`Cannot renew the ${usage} certificate; ${outlook}`, { error: messageOf(error) })
    }
}
