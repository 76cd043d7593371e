/**
 * The container's main process. It runs the cluster and serves the command socket's routes through the tunnel, with the image commands
 * and its own /start and /stop. When the tunnel closes, it stops the cluster and exits, so a container does not outlive its host process.
 */

import { once } from 'node:events'
import { mkdirSync, readFileSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import { connect, createServer, type Server, Socket } from 'node:net'
import { json } from 'node:stream/consumers'
import { messageOf, toWire } from '../../base/errors.js'
import { createLogWriter } from '../../base/platform/log-writer.js'
import { clusterOptions } from '../../cluster/config/cluster-options.js'
import { withDefaults } from '../../cluster/config/option-table.js'
import { clusterSideOf } from '../../cluster/config/published-ports.js'
import { type Cluster, createCluster } from '../../library/index.js'
import type { Routes } from '../local-clusters/socket/handler.js'
import { imageRoutes } from '../local-clusters/socket/images.js'
import { routesOf } from '../local-clusters/socket/routes.js'
import { serveRoutes } from '../local-clusters/socket/server.js'
import { installCredentialHelper, leaveRootGroup, listenerAddress } from './machine.js'
import { type AgentEvent, inputPath, requestName, type Started, type StartRequest, volumePath } from './protocol.js'
import { serveTunnel } from './tunnel.js'

const commandSocket = `${inputPath}/commands.sock`
const credentialSocket = `${inputPath}/credentials.sock`
const request: StartRequest = JSON.parse(readFileSync(`${inputPath}/${requestName}`, 'utf8'))
const starting = new AbortController()
let hasStarted = false
let running: Promise<Cluster | undefined> | undefined
/** The loopback port for each target that the cluster itself publishes. */
const published = new Map<string, string>()
let events: ServerResponse | undefined

const logLine = (log: Extract<AgentEvent, { log: unknown }>['log']): string => JSON.stringify({ log })
const emit = (event: AgentEvent): void => void (events?.writableEnded || events?.write(`${JSON.stringify(event)}\n`))

const routes: Record<string, Routes[string]> = {
  'POST /start': ({ response }) => {
    events = response.writeHead(200, { 'content-type': 'application/x-ndjson' })
    running = start(createLogWriter(events, (message) => logLine({ at: Date.now(), level: 'warn', actor: 'cluster', message }))).catch(
      (error: unknown) => void emit({ failed: toWire(error) }),
    )
  },
  'POST /stop': async ({ request }) => void stop((await json(request)) as Parameters<Cluster['stop']>),
}

async function start(writeLog: (line: string) => void): Promise<Cluster> {
  const { options, restore } = request
  if (restore !== undefined && options.dataDir !== undefined) {
    const { restoreFile } = await import('../local-clusters/restore.js')
    await restoreFile(restore, { dataDir: options.dataDir, replicas: withDefaults(clusterOptions, options).replicas, startsNext: true })
  }
  const cluster = await createCluster({ ...options, signal: starting.signal, onLog: (log) => writeLog(logLine(log)) }, (progress) =>
    emit({ progress }),
  )
  for (const port of cluster.publishedPorts ?? []) published.set(clusterSideOf(port), String(port.hostPort))
  Object.assign(routes, routesOf(cluster, Date.now()), imageRoutes(cluster.dataDir))
  hasStarted = true
  emit({ started: describe(cluster) })
  return cluster
}

function describe({ servers, kubeconfig, runtime, etcd }: Cluster): Started {
  const read = (path: string): string => readFileSync(path, 'utf8')
  return {
    servers,
    kubeconfig,
    runtime,
    etcd: etcd && { ...etcd, ca: read(etcd.ca), certificate: read(etcd.certificate), key: read(etcd.key) },
  }
}

async function stop(args: Parameters<Cluster['stop']>): Promise<void> {
  if (!hasStarted) starting.abort()
  const cluster = await running
  await cluster?.stop(...args)
  emit({ stopped: cluster?.crashes() ?? [] })
  events?.end()
}

function dial(target: string): Socket {
  if (target === 'commands') return connect({ path: commandSocket, allowHalfOpen: true })
  const [port, address] = (published.get(target) ?? target).split(':').reverse()
  const host = address ?? listenerAddress(readFileSync('/proc/net/tcp', 'utf8'), Number(port))
  // Until the cluster has started, a node's port is not a number. Port 0 refuses the connection.
  return connect({ host, port: Number(port) || 0, allowHalfOpen: true, noDelay: true })
}

async function listen(address: { path: string } | { host: string; port: number }): Promise<Server> {
  const server = createServer({ allowHalfOpen: true, noDelay: true })
  await once(server.listen(address), 'listening')
  return server
}

try {
  leaveRootGroup('/sys/fs/cgroup')
} catch (error) {
  process.stderr.write(`Warning: pods get no control groups in this container: ${messageOf(error)}\n`)
}
// Overlay mounts do not work on the container's own file system, so a temporary data directory is on the volume too.
const directories = { TMPDIR: `${volumePath}/tmp`, TROUPE_IMAGE_DIR: `${volumePath}/images` }
mkdirSync(directories.TMPDIR, { recursive: true })
Object.assign(process.env, request.env, directories, installCredentialHelper(inputPath, credentialSocket))

const listeners = new Map([['credentials', await listen({ path: credentialSocket })]])
for (const port of request.hostPorts) listeners.set(String(port), await listen({ host: '127.0.0.1', port }))
await serveRoutes(commandSocket, routes)
const input = new Socket({ fd: 3, writable: false })
const output = new Socket({ fd: 4, readable: false })
// `docker stop` sends SIGTERM. The host then closes the tunnel.
process.on('SIGTERM', () => void stop([]))
await serveTunnel(input, output, { dial, listeners })
await stop([])
process.exit()
