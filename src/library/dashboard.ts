/** The entry point of `troupe/dashboard`. */
import '../base/platform/guard-unbundled.js'
import { onAbort } from '../base/abort.js'
import { CodedError, messageOf } from '../base/errors.js'
import { checkTypes } from '../base/platform/check-options.js'
import { createSystemClock } from '../base/platform/system-clock.js'
import { signal as abortSignal, anything } from '../base/schema.js'
import { internals } from '../cluster/threads/cluster.js'
import type { Cluster } from '../cluster/threads/types.js'
import { Credentials } from '../study/dashboard/drivers/access.js'
import { readAssets } from '../study/dashboard/drivers/assets.js'
import { openBrowser } from '../study/dashboard/drivers/browser.js'
import { createRouteTable } from '../study/dashboard/drivers/route-table.js'
import { listen } from '../study/dashboard/drivers/server.js'

export interface DashboardOptions {
  /** Port on 127.0.0.1. Default: a free one. */
  readonly port?: number | undefined
  /** Closes the dashboard. */
  readonly signal?: AbortSignal | undefined
}

export interface Dashboard extends AsyncDisposable {
  /** Contains the token, which gives full control of the cluster. */
  readonly url: string
  /** The port that it listens on, at 127.0.0.1. */
  readonly port: number
  /** A URL that works once, within two minutes. */
  singleUseUrl(): string
  /** Opens the page in the default browser. Resolves with false if none could be started. */
  open(): Promise<boolean>
  /** Idempotent. The dashboard also closes when its cluster stops. */
  close(): Promise<void>
}

/** Serves a cluster's dashboard. Rejects with 'InvalidOption', 'NotRunning', 'Aborted', 'PortInUse' or 'StartFailed'. */
export async function startDashboard(cluster: Cluster, options: DashboardOptions = {}): Promise<Dashboard> {
  const { port = 0, signal: callerSignal } = options
  const parts = internals.get(cluster)
  if (!parts) throw failure('InvalidOption', 'the first argument must be a cluster from createCluster()')
  checkTypes(options, { port: anything, signal: abortSignal }, { action: 'start the dashboard' })
  if (!Number.isInteger(port) || port < 0 || port > 65_535) throw failure('InvalidOption', 'port must be an integer from 0 to 65535')

  const closing = new AbortController()
  const credentials = new Credentials()
  const routes = createRouteTable({ cluster, parts, clock: createSystemClock(), signal: closing.signal })
  const server = await listen({ routes, credentials, assets: await readAssets() }, port).catch((error: NodeJS.ErrnoException) => {
    closing.abort()
    throw error.code === 'EADDRINUSE' ? failure('PortInUse', `port ${port} is in use`) : failure('StartFailed', messageOf(error))
  })
  let closed: Promise<void> | undefined
  const close = (): Promise<void> => {
    closing.abort()
    return (closed ??= server.close())
  }
  if (parts.signal.aborted || callerSignal?.aborted) {
    await close()
    throw parts.signal.aborted ? failure('NotRunning', 'the cluster is stopped') : failure('Aborted', 'aborted')
  }
  for (const signal of [parts.signal, callerSignal]) onAbort(signal, () => void close(), closing.signal)

  // A browser does not send the fragment to any server.
  const urlWith = (secret: string): string => `http://127.0.0.1:${server.port}/#token=${secret}`
  const singleUseUrl = (): string => urlWith(credentials.issueTicket())
  const open = () => openBrowser(singleUseUrl())
  return { url: urlWith(credentials.token), port: server.port, singleUseUrl, open, close, [Symbol.asyncDispose]: close }
}

const failure = (code: string, message: string): CodedError => new CodedError(code, `Cannot start the dashboard: ${message}`)
