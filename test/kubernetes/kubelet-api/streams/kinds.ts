/** Every kind of stream: its protocols, the phases that it can be in, and what its client must see after each ending. */
import { type Client, http1, http2, inSession, type SpdySession, spdy, spdyInWebSocket, upgraded, webSocket } from './clients.js'
import { scripts } from './pod.js'
import type { System } from './system.js'

/** What the far end does in each phase. */
export const sources = {
  requested: 'silent',
  opened: 'idle',
  idle: 'idle',
  transferring: 'paced',
  'client not reading': 'flood',
  'server not reading': 'deaf',
  'half-closed': 'idle',
} as const

export type Phase = keyof typeof sources
export type Expected = 'complete' | 'cut' | 'any'

interface Request {
  readonly system: System
  readonly source: (typeof sources)[Phase]
  /** Whether the pod's HTTP response is chunked, or ends with the connection. */
  readonly framing: 'chunked' | 'none'
}

export interface Kind {
  readonly name: string
  /** 'pod': it reaches a pod, and so depends on the runtime. */
  readonly reaches: 'pod' | 'control plane'
  readonly phases: readonly Phase[]
  readonly protocols: Readonly<Record<string, (request: Request) => Client>>
  /** The endings on the serving side that reach it. */
  readonly outcomes: Readonly<Record<string, Expected>>
}

const early: Phase[] = ['requested', 'opened']
const download: Phase[] = [...early, 'idle', 'transferring', 'client not reading']
const duplex: Phase[] = [...download, 'server not reading']
const all: Phase[] = [...duplex, 'half-closed']

const podPath = ({ system }: Request, rest: string) => `/api/v1/namespaces/default/pods/${system.pod}${rest}`
const targetOf = ({ source, framing }: Request) => `/${source}/${framing}`
const containerOf = ({ source }: Request) => (source === 'paced' || source === 'flood' ? 'noisy' : 'quiet')

const overHttp = (pathOf: (request: Request) => string) => ({
  'HTTP/1.1': (request: Request) => http1(request.system.api, pathOf(request), { upload: request.source === 'deaf' }),
  'HTTP/2': (request: Request) => http2(request.system.api, pathOf(request), { upload: request.source === 'deaf' }),
})

const overHttpOrWebSocket = (pathOf: (request: Request) => string) => ({
  ...overHttp(pathOf),
  WebSocket: (request: Request) => webSocket(request.system.api, pathOf(request)),
  // As from a client that offers h2c.
  'declined upgrade': (request: Request) =>
    http1(request.system.api, pathOf(request), { headers: { connection: 'Upgrade', upgrade: 'h2c' } }),
})

const watchPath = ({ source }: Request) =>
  `/api/v1/namespaces/default/configmaps?watch=1${source === 'flood' ? '' : `&fieldSelector=metadata.name=${source === 'paced' ? 'ticker' : 'still'}`}`

function endWithStatus(client: Client, bytes: Buffer) {
  client.end(JSON.parse(String(bytes)).status === 'Success' ? 'complete' : 'cut', String(bytes))
}

/** If the session may print nothing, `flowing` resolves when the server has accepted it. */
function remoteCommand(pathOf: (request: Request) => string, { isSilent = false } = {}) {
  const query = '&stdin=1&stdout=1&stderr=0'
  const session: SpdySession = {
    streams: ['error', 'stdin', 'stdout'].map((streamtype) => ({ streamtype })),
    input: 1,
    isSilent,
    receive: (client, stream, bytes) => bytes.length > 0 && (stream === 0 ? endWithStatus(client, bytes) : client.flowing.resolve()),
  }
  return {
    SPDY: (request: Request) => spdy(request.system.api, pathOf(request) + query, 'v4.channel.k8s.io', session),
    WebSocket(request: Request) {
      const client = webSocket(request.system.api, pathOf(request) + query, ['v5.channel.k8s.io', 'v4.channel.k8s.io'], (message) => {
        if (message.length < 2) return
        if (message[0] === 3) endWithStatus(client, message.subarray(1))
        else client.flowing.resolve()
      })
      client.write = (bytes, done) => client.webSocket.send(Buffer.concat([Buffer.of(0), bytes]), done)
      client.halfClose = () => client.webSocket.send(Buffer.of(255, 0))
      if (isSilent) client.opened.then(client.flowing.resolve)
      return client
    },
  }
}

const httpRequest = (request: Request) => `GET ${targetOf(request)} HTTP/1.1\r\n\r\n`

function forwardedSession(request: Request): SpdySession {
  let problem = ''
  return {
    streams: ['error', 'data'].map((streamtype) => ({ streamtype, port: '8080', requestid: '0' })),
    input: 1,
    first: httpRequest(request),
    receive(client, stream, bytes, isLast) {
      if (stream === 0) problem += bytes
      else if (bytes.length > 0) client.flowing.resolve()
      if (stream === 1 && isLast) client.halfClose()
      if (stream === 0 && isLast) client.end(problem ? 'cut' : 'complete', problem)
    },
  }
}

function forwardOverChannels(request: Request) {
  let greetings = 0
  const path = podPath(request, '/portforward?ports=8080')
  const client = webSocket(request.system.api, path, ['v4.base64.channel.k8s.io'], (message) => {
    if (greetings++ < 2) return
    if (message[0] === 0x31) client.end('cut', atob(String(message.subarray(1))))
    else client.flowing.resolve()
  })
  client.write = (bytes, done) => client.webSocket.send(`0${bytes.toString('base64')}`, done)
  client.webSocket.on('open', () => client.write(Buffer.from(httpRequest(request)), () => {}))
  client.webSocket.on('close', (code) => code === 1000 && client.end('complete'))
  return client
}

function dashboardStream(route: string, paramsOf: (request: Request) => object = () => ({})) {
  return (request: Request) => {
    const { address, token } = request.system.dashboard
    const client = webSocket(address, `/api/${route}`, ['troupe-dashboard', token], (message) => {
      const frame = JSON.parse(message)
      if ('item' in frame) client.flowing.resolve()
      else client.end(frame.end ? 'complete' : 'cut', frame.error?.message)
    })
    client.webSocket.on('open', () => client.webSocket.send(JSON.stringify(paramsOf(request))))
    return client
  }
}

const container = (request: Request) => ({ namespace: 'default', name: request.system.pod, container: containerOf(request) })
const command = ({ source }: Request) => ['sh', '-c', scripts[source]]
const execPath = (request: Request) =>
  podPath(request, `/exec?container=quiet&${new URLSearchParams(command(request).map((word) => ['command', word]))}`)

const throughApi = { 'kill the API server': 'cut', 'stop the cluster': 'cut' } as const
const throughKubelet = { ...throughApi, 'kill the kubelet': 'cut' } as const
/** A stopping cluster may end the container first. */
const containerOutput = { ...throughKubelet, 'containers exit': 'complete', 'delete the pod': 'any', 'stop the cluster': 'any' } as const
const execOutcomes = {
  ...throughKubelet,
  'server closes': 'complete',
  'containers exit': 'cut',
  'delete the pod': 'cut',
  'kill the runtime': 'cut',
} as const
/** The kernel closes a dead process's sockets normally, so only the framing inside a connection shows that it was cut. */
const connectionOutcomes = {
  'server closes': 'complete',
  'server resets': 'cut',
  'containers exit': 'any',
  'delete the pod': 'any',
} as const
const responseOutcomes = { ...connectionOutcomes, 'containers exit': 'cut', 'delete the pod': 'cut', 'stop the cluster': 'cut' } as const
const forwardOutcomes = { ...throughKubelet, ...connectionOutcomes, 'stop the cluster': 'any' } as const
const proxyOutcomes = { ...throughKubelet, ...responseOutcomes }
const ingressOutcomes = { ...responseOutcomes, 'kill the ingress': 'cut' } as const
const dashboardOutcomes = { 'stop the dashboard': 'cut', 'stop the cluster': 'any' } as const

const chaosPlan = { name: 'long', duration: '1h', steps: [{ name: 'late', at: '59m', fault: { type: 'kill', actors: 'scheduler' } }] }

export const kinds: readonly Kind[] = [
  {
    name: 'watch',
    reaches: 'control plane',
    phases: download,
    protocols: overHttpOrWebSocket(watchPath),
    // A watch may end normally after any event.
    outcomes: { 'kill the API server': 'any', 'stop the cluster': 'any' },
  },
  {
    name: 'logs',
    reaches: 'pod',
    phases: download,
    protocols: overHttpOrWebSocket((request) => podPath(request, `/log?follow=1&tailLines=20&container=${containerOf(request)}`)),
    outcomes: containerOutput,
  },
  { name: 'exec', reaches: 'pod', phases: all, protocols: remoteCommand(execPath), outcomes: execOutcomes },
  {
    name: 'attach',
    reaches: 'pod',
    phases: all,
    protocols: remoteCommand((request) => podPath(request, `/attach?container=${containerOf(request)}`), { isSilent: true }),
    outcomes: { ...containerOutput, 'kill the runtime': 'cut' },
  },
  {
    name: 'port-forward',
    reaches: 'pod',
    phases: all,
    protocols: {
      SPDY: (request) => spdy(request.system.api, podPath(request, '/portforward'), 'portforward.k8s.io', forwardedSession(request)),
      'SPDY in a WebSocket': (request) =>
        spdyInWebSocket(request.system.api, podPath(request, '/portforward'), 'portforward.k8s.io', forwardedSession(request)),
    },
    outcomes: forwardOutcomes,
  },
  { name: 'port-forward', reaches: 'pod', phases: duplex, protocols: { WebSocket: forwardOverChannels }, outcomes: forwardOutcomes },
  {
    name: 'proxy',
    reaches: 'pod',
    phases: duplex,
    protocols: overHttp((request) => podPath(request, `:8080/proxy${targetOf(request)}`)),
    outcomes: proxyOutcomes,
  },
  {
    name: 'proxy',
    reaches: 'pod',
    phases: all,
    protocols: { WebSocket: (request) => upgraded(request.system.api, podPath(request, `:8080/proxy${targetOf(request)}`)) },
    outcomes: proxyOutcomes,
  },
  {
    name: 'ingress',
    reaches: 'pod',
    phases: duplex,
    protocols: {
      'HTTP/1.1': (request) => http1(request.system.ingress.http, targetOf(request), { upload: request.source === 'deaf' }),
      HTTPS: (request) => http1(request.system.ingress.https, targetOf(request), { upload: request.source === 'deaf' }),
    },
    outcomes: ingressOutcomes,
  },
  {
    name: 'ingress',
    reaches: 'pod',
    phases: all,
    protocols: { WebSocket: (request) => upgraded(request.system.ingress.http, targetOf(request)) },
    outcomes: ingressOutcomes,
  },
  {
    name: 'dashboard log',
    reaches: 'pod',
    phases: download,
    protocols: { WebSocket: dashboardStream('pods/log', container) },
    outcomes: { ...containerOutput, ...dashboardOutcomes },
  },
  {
    name: 'dashboard terminal',
    reaches: 'pod',
    phases: [...early, 'idle'],
    protocols: { WebSocket: dashboardStream('pods/terminal', (request) => ({ ...container(request), command: command(request) })) },
    outcomes: { ...execOutcomes, ...dashboardOutcomes },
  },
  {
    name: 'dashboard',
    reaches: 'control plane',
    phases: [...early, 'idle'],
    protocols: {
      actors: dashboardStream('actors/tree'),
      raft: dashboardStream('raft/state'),
      summary: dashboardStream('cluster/summary'),
      table: dashboardStream('resources/table', () => ({ type: 'pods', namespace: 'default' })),
      study: dashboardStream('study/session'),
    },
    outcomes: dashboardOutcomes,
  },
  {
    name: 'backup',
    reaches: 'control plane',
    phases: [...early, 'client not reading'],
    protocols: { 'command socket': ({ system }) => inSession(system.commands, 'store.snapshot') },
    outcomes: { 'kill the store': 'cut', 'stop the cluster': 'cut' },
  },
  {
    name: 'trace',
    reaches: 'control plane',
    phases: [...early, 'transferring', 'client not reading'],
    protocols: { 'command socket': ({ system }) => inSession(system.commands, 'trace') },
    outcomes: { 'stop the cluster': 'cut' },
  },
  {
    name: 'journal',
    reaches: 'control plane',
    phases: [...early, 'idle'],
    protocols: { 'command socket': ({ system }) => inSession(system.commands, 'journal', { follow: true }) },
    outcomes: { 'stop the cluster': 'any' },
  },
  {
    name: 'chaos run',
    reaches: 'control plane',
    phases: early,
    protocols: { 'command socket': ({ system }) => inSession(system.commands, 'chaos.run', { plan: chaosPlan }) },
    outcomes: { 'stop the cluster': 'any' },
  },
]
