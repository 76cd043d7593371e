/**
 * Starts a cluster whose Pods are real processes, and provides common helpers for it. Requires Linux namespaces; see
 * docs/reference/process-and-sim.md.
 */
import type { Test } from 'tap'
import WebSocket, { type ClientOptions } from 'ws'
import type { ClusterOptions } from '../../src/library/index.js'
import { type Api, apiOf, startCluster, until } from './cluster.js'

/** Untyped, so that tests can write objects as they would in YAML. */
export type Loose = ReturnType<typeof JSON.parse>

export const podsPath = '/api/v1/namespaces/default/pods'
export const isRoot = process.getuid?.() === 0

export interface RealPods {
  readonly api: Api
  /** Path of the administrator's kubeconfig. */
  readonly kubeconfig: string
  /** Whether containers have their own file system view, which the tests' containers need. */
  readonly hasNamespaces: boolean
  /** Returns the response body. Throws unless the response has this status code. */
  must(status: number, method: string, path: string, body?: unknown, type?: string): Promise<Loose>
  /** Creates a Pod. */
  create(name: string, spec: Loose, metadata?: Loose): Promise<Loose>
  /** Resolves with the Pod once `check` holds for it. */
  settled(name: string, what: string, check: (pod: Loose) => boolean): Promise<Loose>
  logs(name: string, container?: string): Promise<string>
  remove(name: string): Promise<void>
}

export async function startRealPods(t: Test, nodes = 1, options: ClusterOptions = {}): Promise<RealPods> {
  const cluster = await startCluster(t, { runtime: 'process', nodes, ...options })
  const api = apiOf(cluster.kubeconfig)
  t.teardown(() => api.close())
  const must: RealPods['must'] = async (status, method, path, body, type) => {
    const found = await api.request(method, path, body, type ? { 'content-type': type } : {})
    if (found.status !== status) throw new Error(`${method} ${path}: ${found.status}, not ${status}: ${found.text}`)
    return found.body
  }
  const { items } = await must(200, 'GET', '/api/v1/nodes')
  return {
    api,
    kubeconfig: cluster.kubeconfigPath,
    hasNamespaces: items[0].metadata.annotations['troupe.dev/runtime-level'] === 'ns',
    must,
    create: (name, spec, metadata = {}) =>
      must(201, 'POST', podsPath, { metadata: { name, ...metadata }, spec: { terminationGracePeriodSeconds: 1, ...spec } }),
    settled: (name, what, check) =>
      until(`${name}: ${what}`, async () => {
        const pod = await must(200, 'GET', `${podsPath}/${name}`)
        return check(pod) && pod
      }),
    logs: async (name, container) =>
      (await api.request('GET', `${podsPath}/${name}/log${container ? `?container=${container}` : ''}`)).text,
    remove: async (name) => void (await must(200, 'DELETE', `${podsPath}/${name}`)),
  }
}

export const isOver = ({ status }: Loose): boolean => status.phase === 'Succeeded' || status.phase === 'Failed'

/** Returns a container that runs `script` in a shell. */
export const shell = (script: string, more: Loose = {}): Loose => ({ name: 'c', image: 'busybox', command: ['sh', '-c', script], ...more })

export const isReady = ({ status }: Loose): boolean =>
  (status.conditions ?? []).some((one: Loose) => one.type === 'Ready' && one.status === 'True')

/** A readiness probe, so that a Pod is ready only once it serves HTTP and not as soon as its process starts. */
export const answersHttp = { periodSeconds: 1, timeoutSeconds: 10, httpGet: { port: 8080 } }

/** A web server container that responds with its host name, also over UDP on port 8081. */
export const webServer: Loose = { name: 'c', image: 'agnhost', args: ['netexec'], readinessProbe: answersHttp }

/** Creates a Pod that runs `webServer` and waits until it is ready. */
export async function serve({ create, settled }: RealPods, name: string, ports: Loose[] = []): Promise<Loose> {
  await create(name, { containers: [{ ...webServer, ports }] }, { labels: { app: name.replace(/-\d$/, '') } })
  return settled(name, 'ready', isReady)
}

/**
 * Sends requests from inside a Pod to an address or name until every response in `wanted` has been seen. If `wanted` is empty, waits until
 * nothing responds.
 */
export async function answers(
  pods: RealPods,
  from: Loose,
  to: { ip: string; port: number; protocol?: string },
  wanted: string[],
): Promise<boolean> {
  const query = new URLSearchParams({
    host: to.ip,
    port: String(to.port),
    protocol: to.protocol ?? 'http',
    request: 'hostname',
    tries: '6',
  })
  const found = new Set<string>()
  return until(`${to.ip}:${to.port} answers as ${wanted}`, async () => {
    const { body } = await pods.api.request('GET', `${podsPath}/${from.metadata.name}:8080/proxy/dial?${query}`)
    for (const one of body.responses ?? []) found.add(one)
    return wanted.length === 0 ? !body.responses?.length : wanted.every((one) => found.has(one))
  })
}

/** Opens a WebSocket to a Pod subresource. Once it closes, returns all messages and the negotiated protocol. */
export async function overWebSocket({ api }: RealPods, path: string, offered: string): Promise<{ protocol: string; messages: Buffer[] }> {
  const { ca, cert, key } = api.tls as Pick<ClientOptions, 'ca' | 'cert' | 'key'>
  const socket = new WebSocket(`${api.server.replace('https:', 'wss:')}${podsPath}/${path}`, [offered], { ca, cert, key })
  const messages: Buffer[] = []
  socket.on('message', (data: Buffer) => messages.push(data))
  await new Promise((resolve, reject) => socket.once('close', resolve).once('error', reject))
  return { protocol: socket.protocol, messages }
}

/** Runs a command in a running container. Returns its output, and its exit status as sent on the error channel. */
export async function execute(
  pods: RealPods,
  name: string,
  command: string[],
  { container = '', offered = 'v5.channel.k8s.io' } = {},
): Promise<{ protocol: string; stdout: string; stderr: string; error: string }> {
  const query = new URLSearchParams({ container, stdout: '1', stderr: '1' })
  for (const word of command) query.append('command', word)
  const { protocol, messages } = await overWebSocket(pods, `${name}/exec?${query}`, offered)
  const on = (channel: number) => Buffer.concat(messages.filter(([one]) => one === channel).map((one) => one.subarray(1))).toString()
  return { protocol, stdout: on(1), stderr: on(2), error: on(3) }
}
