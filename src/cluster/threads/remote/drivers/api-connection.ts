/** Opens a session through the API server that a kubeconfig names. */
import { randomUUID } from 'node:crypto'
import { dirname, resolve } from 'node:path'
import { urlToHttpOptions } from 'node:url'
import { CodedError, codeOf, messageOf } from '../../../../base/errors.js'
import { checkTypes } from '../../../../base/platform/check-options.js'
import { signal as abortSignal, number, string, where } from '../../../../base/schema.js'
import type { RemoteEndpoint } from '../../../../kubernetes/apiserver/authn/protocol.js'
import { serverNameOptions } from '../../../../kubernetes/client/drivers/server-name.js'
import { readTextFile } from '../../../../kubernetes/client/drivers/user-file.js'
import { readRemote } from '../../../../kubernetes/client/kubeconfig.js'
import type { Description } from '../../control/wire.js'
import { readManifests } from '../../handle/drivers/manifests.js'
import { remoteCluster } from '../remote-cluster.js'
import { NoReplyError, SessionClient } from '../session-client.js'
import type { ConnectedCluster, ConnectOptions } from '../types.js'
import { Poster } from './post.js'

const schemas = { kubeconfig: string, context: string, timeoutMs: where(number, 'a positive number', (ms) => ms > 0), signal: abortSignal }
const restartMsMax = 30_000

const invalid = (problem: string): CodedError => new CodedError('InvalidOption', `Cannot connect to a cluster: ${problem}`)

export async function connect(options: ConnectOptions): Promise<ConnectedCluster> {
  const endpoint = endpointOf(options)
  const { signal, timeoutMs = 30_000 } = options
  const poster = posterOf(endpoint)
  const session = new SessionClient(poster, randomUUID())
  try {
    signal?.throwIfAborted()
    const description = await session.call<Description>({ method: 'session.open', signal, deadlineMs: timeoutMs })
    signal?.throwIfAborted()
    session.patienceMs = restartMsMax
    const close = async (): Promise<void> => {
      signal?.removeEventListener('abort', close)
      await session.close('the connection is closed')
    }
    signal?.addEventListener('abort', close)
    const cluster = remoteCluster(session, description, {
      members: { server: endpoint.url, kubeconfig: kubeconfigOf(`troupe-${description.members.name}`, endpoint) },
      portable: (source, call) => readManifests(source, call.signal),
    })
    return Object.assign(cluster, { close, [Symbol.asyncDispose]: close })
  } catch (error) {
    poster.close()
    if (signal?.aborted) throw new CodedError('Aborted', `Cannot connect to ${endpoint.url}: aborted`, { cause: signal.reason })
    const problem = error instanceof NoReplyError ? error.problem : (session.lossReason ?? messageOf(error))
    throw new CodedError(codeOf(error) ?? 'NotRunning', `Cannot connect to ${endpoint.url}: ${problem}`)
  }
}

function endpointOf(options: ConnectOptions): RemoteEndpoint {
  checkTypes(options, schemas, { action: 'connect to a cluster' })
  const { kubeconfig = process.env['KUBECONFIG'], context } = options
  if (!kubeconfig) throw invalid('set the option kubeconfig, or the variable KUBECONFIG')
  const isText = /^\s*\{|\n/.test(kubeconfig)
  const file = isText ? 'kubeconfig' : kubeconfig
  const read = (path: string): string => readTextFile(path, { role: 'the kubeconfig' })
  const choice = { context, refused: ['proxy-url', 'as', 'as-groups', 'as-uid'] }
  const endpoint = readRemote(file, isText ? kubeconfig : read(file), (path) => read(resolve(dirname(file), path)), choice)
  if (!URL.canParse(endpoint.url)) throw invalid(`the server "${endpoint.url}" is not a URL`)
  return endpoint
}

function posterOf({ url, ca, certificate, key, token, serverName, insecure }: RemoteEndpoint): Poster {
  const { protocol, hostname, port, path } = urlToHttpOptions(new URL(url))
  const tls = { ca, cert: certificate, key, ...serverNameOptions(serverName), rejectUnauthorized: !insecure, allowPartialTrustChain: true }
  const headers = { 'content-type': 'application/json', 'user-agent': 'troupe', ...(token && { authorization: `Bearer ${token}` }) }
  return new Poster({ protocol, hostname, port, path: `${path?.replace(/\/$/, '')}/troupe/v1/`, headers, ...tls })
}

/** Only the chosen context, with its files embedded. */
function kubeconfigOf(name: string, { url, ca, certificate, key, token, serverName, insecure }: RemoteEndpoint): string {
  const data = (pem: string | undefined) => pem && Buffer.from(pem).toString('base64')
  const cluster = {
    server: url,
    'certificate-authority-data': data(ca),
    'tls-server-name': serverName,
    'insecure-skip-tls-verify': insecure,
  }
  const user = { 'client-certificate-data': data(certificate), 'client-key-data': data(key), token }
  const entries = { clusters: [{ name, cluster }], users: [{ name, user }], contexts: [{ name, context: { cluster: name, user: name } }] }
  return `${JSON.stringify({ apiVersion: 'v1', kind: 'Config', ...entries, 'current-context': name }, null, 2)}\n`
}
