/**
 * The `etcd` launcher. The store runs in the process of the `kube-apiserver` launcher, so this one only responds to envtest's health
 * check and passes --data-dir on.
 */

import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import { resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { CodedError, messageOf } from '../../base/errors.js'
import { sendRequest } from '../../base/machine/http-request.js'
import { readEtcdFlags, useRealEtcd } from './etcd-flags.js'
import type { Warn } from './flags.js'

const dataDirRoute = '/troupe/data-dir'
const requestTimeoutMs = 10_000
const retryMs = 25

/** Undefined unless this is an http URL of this machine. An address that means all interfaces becomes loopback. */
function loopbackAddressOf(url: string): { host: string; port: number } | undefined {
  const [, host, port] = /^http:\/\/(localhost|127(?:\.\d+){3}|0\.0\.0\.0|\[::1?\]):(\d+)\/?$/.exec(url) ?? []
  if (!host) return undefined
  return { host: ['localhost', '0.0.0.0', '[::]'].includes(host) ? '127.0.0.1' : host.replace(/[[\]]/g, ''), port: Number(port) }
}

export async function runEtcd(args: readonly string[], warn: Warn, signal: AbortSignal): Promise<void> {
  const { 'listen-client-urls': urls = 'http://localhost:2379', 'data-dir': dataDir } = readEtcdFlags(args, warn)
  if (!dataDir) throw new CodedError('InvalidOption', '--data-dir is required')
  const respond: RequestListener = (request, response) => {
    if (request.url === '/health') response.setHeader('content-type', 'application/json').end('{"health":"true"}')
    else if (request.url === dataDirRoute) response.end(resolve(dataDir, 'troupe'))
    else response.writeHead(501).end(`Troupe's launcher does not serve the etcd API. ${useRealEtcd}.\n`)
  }
  for (const url of urls.split(',')) {
    const address = loopbackAddressOf(url)
    if (!address)
      throw new CodedError('InvalidOption', `--listen-client-urls has "${url}", it must be an http URL on loopback or 0.0.0.0, with a port`)
    await once(createServer(respond).listen({ ...address, signal }), 'listening', { signal }).catch((cause: unknown) => {
      throw new CodedError('ListenFailed', `Cannot listen on ${address.host}:${address.port}: ${messageOf(cause)}`, { cause })
    })
  }
  if (!signal.aborted) await once(signal, 'abort')
}

/**
 * The data directory of the launcher at `endpoint`, or undefined if the endpoint is a real etcd. It waits for the port to open, because
 * some suites start both programs at once. Throws StoreUnreachable.
 */
export async function launcherDataDir(endpoint: string, signal: AbortSignal): Promise<string | undefined> {
  const address = loopbackAddressOf(endpoint)
  if (!address) return undefined
  for (const deadline = performance.now() + requestTimeoutMs; ; await sleep(retryMs, undefined, { signal })) {
    try {
      const response = await sendRequest({ ...address, path: dataDirRoute, agent: false, timeoutMs: requestTimeoutMs })
      const body = await text(response)
      return response.statusCode === 200 ? body : undefined
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== 'ECONNREFUSED' || performance.now() > deadline)
        throw new CodedError('StoreUnreachable', `Cannot reach etcd at ${endpoint}: ${messageOf(cause)}`, { cause })
    }
  }
}
