/**
 * kubeadm's token discovery. The node fetches kube-public/cluster-info anonymously, pins the CA in it by hash, fetches it again
 * with TLS verified, and checks the token's signature. The token is sent only to a server that the pinned CA vouches for.
 */
import { createHmac } from 'node:crypto'
import { readAtMost } from '../../base/bytes.js'
import { CodedError, messageOf } from '../../base/errors.js'
import { pemOfDer } from '../../base/pki/der.js'
import { pemBlocks } from '../../base/pki/pem.js'
import { createHttpTransport, type HttpTransportOptions } from '../../kubernetes/client/drivers/http.js'
import type { NodeConnection } from '../../kubernetes/client/drivers/node-kubeconfig.js'
import { caCertHashOf } from '../threads/handle/drivers/bootstrap-secrets.js'
import { poll } from './api.js'
import { parseConfig } from './profile.js'

const path = '/api/v1/namespaces/kube-public/configmaps/cluster-info'
const responseBytesMax = 2 * 1024 * 1024
/** A new API server's certificate is valid from one minute ago. */
const skewMsMax = 60_000
const responseWaitMs = 30_000
const signatureWaitMs = 15_000
const newToken = 'Create one with "troupe token create --print-join-command".'

interface Response {
  readonly status: number
  readonly body: string
  /** The servers, starting with the one that responded, so that later requests do not wait for one that is down. */
  readonly servers: readonly string[]
}

/** Throws 'ServerUnreachable' or 'ClockSkew'. */
export async function fetchClusterInfo(options: HttpTransportOptions, signal: AbortSignal): Promise<Response> {
  const transport = createHttpTransport(options)
  const sentAt = Date.now()
  const timer = setTimeout(transport.close, responseWaitMs)
  try {
    const { status, headers, chunks } = await transport.open({ method: 'GET', path, headers: {} }, { signal })
    checkClock(Date.parse(headers['date'] ?? ''), sentAt)
    const body = await readAtMost(chunks, responseBytesMax)
    if (!body) throw new CodedError('JoinRefused', "the server's cluster-info is larger than 2 MiB")
    return { status, body: Buffer.from(body.buffer).toString(), servers: [...new Set([transport.server(), options.server].flat())] }
  } catch (error) {
    if (!(error instanceof CodedError && error.cause)) throw error
    throw new CodedError('ServerUnreachable', `no connection to ${options.server}: ${messageOf(error.cause)}`, { cause: error })
  } finally {
    clearTimeout(timer)
    transport.close()
  }
}

/** The server read its clock between `sentAt` and now. */
function checkClock(serverTime: number, sentAt: number): void {
  const ahead = sentAt - serverTime
  const behind = serverTime - Date.now()
  if (!(ahead > skewMsMax || behind > skewMsMax)) return
  const skew = `${Math.round(Math.max(ahead, behind) / 1000)} s ${ahead > 0 ? 'ahead of' : 'behind'}`
  throw new CodedError('ClockSkew', `this host's clock is ${skew} the API server's; the limit is 60 s. Synchronize the clocks.`)
}

async function readClusterInfo({ status, body }: Response): Promise<{ ca: string; data: Record<string, string> }> {
  if (status === 401) throw new CodedError('JoinRefused', 'the API server refuses anonymous requests, which discovery needs')
  if (status === 403 || status === 404)
    throw new CodedError('InvalidToken', `the server publishes no cluster-info, so it has no valid token. ${newToken}`)
  try {
    const { data } = JSON.parse(body)
    const { clusters } = await parseConfig<{ clusters: [{ cluster: { 'certificate-authority-data': string } }] }>(data.kubeconfig)
    return { data, ca: atob(clusters[0].cluster['certificate-authority-data']) }
  } catch (error) {
    throw new CodedError('JoinRefused', `the server's response (HTTP ${status}) is not a Kubernetes cluster-info`, { cause: error })
  }
}

/** The certificate of the bundle that has this hash. Throws 'CaMismatch'. */
export function pinnedCa(bundle: string, caCertHash: string, whose = "the server's"): string {
  const certificates = pemBlocks(bundle).map(({ bytes }) => pemOfDer(bytes, 'CERTIFICATE'))
  const pinned = certificates.find((certificate) => caCertHashOf(certificate) === caCertHash.toLowerCase())
  if (pinned) return pinned
  throw new CodedError('CaMismatch', `${whose} CA does not have the hash ${caCertHash}. The hash is wrong, or this is another cluster.`)
}

/** Resolves with the cluster's CA bundle, and the servers in the order to try. */
export async function discover(
  servers: readonly string[],
  token: string,
  caCertHash: string,
  signal: AbortSignal,
): Promise<Pick<NodeConnection, 'server' | 'ca'>> {
  const unverified = await fetchClusterInfo({ server: servers, insecure: true }, signal)
  const claimed = await readClusterInfo(unverified)
  const verified = { server: unverified.servers, ca: pinnedCa(claimed.ca, caCertHash) }
  const [id, secret = ''] = token.split('.')
  const refusal = (reason: string) => new CodedError('InvalidToken', `the token "${id}" ${reason}. ${newToken}`)
  const deadline = performance.now() + signatureWaitMs
  return poll(signal, async () => {
    const { ca, data } = await readClusterInfo(await fetchClusterInfo(verified, signal))
    const [header, signature] = data[`jws-kubeconfig-${id}`]?.split('..') ?? []
    const signed = `${header}.${Buffer.from(data['kubeconfig'] ?? '').toString('base64url')}`
    const isSigned = signature === createHmac('sha256', secret).update(signed).digest('base64url')
    if ((await fetchClusterInfo({ ...verified, token }, signal)).status === 401)
      throw refusal(signature && !isSigned ? 'has the wrong secret' : 'has expired, or does not exist in this cluster')
    // The signer needs a moment after a token is created or cluster-info changes.
    if (!isSigned && performance.now() > deadline) throw refusal('has not signed cluster-info; it needs the "signing" usage')
    return isSigned ? { server: verified.server, ca } : undefined
  })
}
