/**
 * The `etcd` launcher. The store runs in the process of the `kube-apiserver` launcher, so this one only responds to envtest's health
 * check and passes --data-dir on.
 */
import { once } from 'node:events'
import { createServer, get, type IncomingMessage } from 'node:http'
import { resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { CodedError, messageOf } from '../../base/errors.js'
import { readEtcdFlags, useRealEtcd } from './etcd-flags.js'
import type { Warn } from './flags.js'

const dataDirRoute = '/troupe/data-dir'
const requestTimeoutMs = 10_000

const isLoopbackUrl = (url: string): boolean => /^http:\/\/(localhost|127(\.\d+){3}|\[::1\]):\d+\/?$/.test(url)

function readFlags(args: readonly string[], warn: Warn): { url: URL; dataDir: string } {
  const { 'listen-client-urls': url = '', 'data-dir': dataDir } = readEtcdFlags(args, warn)
  if (!isLoopbackUrl(url))
    throw new CodedError('InvalidOption', `--listen-client-urls is "${url}", it must be one http URL on loopback, with a port`)
  if (!dataDir) throw new CodedError('InvalidOption', '--data-dir is required')
  return { url: new URL(url), dataDir: resolve(dataDir, 'troupe') }
}

export async function runEtcd(args: readonly string[], warn: Warn, signal: AbortSignal): Promise<void> {
  const { url, dataDir } = readFlags(args, warn)
  const server = createServer((request, response) => {
    if (request.url === '/health') response.setHeader('content-type', 'application/json').end('{"health":"true"}')
    else if (request.url === dataDirRoute) response.end(dataDir)
    else response.writeHead(501).end(`Troupe's launcher does not serve the etcd API. ${useRealEtcd}.\n`)
  })
  await once(server.listen(Number(url.port), url.hostname.replace(/[[\]]/g, '')), 'listening').catch((cause: unknown) => {
    throw new CodedError('ListenFailed', `Cannot listen on ${url.host}: ${messageOf(cause)}`, { cause })
  })
  if (!signal.aborted) await once(signal, 'abort')
  server.close()
}

/** The data directory of the launcher at `endpoint`, or undefined if the endpoint is a real etcd. Throws StoreUnreachable. */
export async function launcherDataDir(endpoint: string): Promise<string | undefined> {
  if (!isLoopbackUrl(endpoint)) return undefined
  try {
    const request = get(new URL(dataDirRoute, endpoint), { agent: false, signal: AbortSignal.timeout(requestTimeoutMs) })
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    const body = await text(response)
    return response.statusCode === 200 ? body : undefined
  } catch (cause) {
    throw new CodedError('StoreUnreachable', `Cannot reach etcd at ${endpoint}: ${messageOf(cause)}`, { cause })
  }
}
