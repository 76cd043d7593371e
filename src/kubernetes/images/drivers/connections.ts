/** Chooses how to connect to a registry: within this machine, through a proxy, or directly. */
import http from 'node:http'
import https from 'node:https'
import { BlockList, isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect as connectTls } from 'node:tls'
import type { HttpsProxyAgent } from 'https-proxy-agent'
import { CodedError } from '../../../base/errors.js'
import { closedEngineHost } from '../../../base/machine/engine-host.js'
import { hostOnlyError, isHostOnly, outsideLookup } from '../../../base/machine/host-only.js'
import { asNewConnection } from '../../../base/new-connection.js'
import type { HostEntry } from '../hosts.js'
import { isLocalName } from '../local-names.js'
import type { Environment } from '../types.js'
import { type Connect, hostOf, localRoute, portOf } from './local-registries.js'
import { listOf, type Settings } from './settings.js'
import { secureContextFor } from './trust.js'

export interface Connection {
  readonly options: https.RequestOptions
  /** The server runs on this machine, and so needs no TLS and no valid certificate. */
  readonly isLocal: boolean
  /** The user runs the server on this machine, outside the cluster. Only then may it send a pod's pull on to the host's loopback. */
  readonly isUsersOwn: boolean
  readonly proxy?: URL
}

type ProxyAgent = http.Agent & Pick<HttpsProxyAgent<string>, 'connect'>

/** Node gives up on each of a name's addresses but the last after 250 ms, which is less than a handshake on a slow link. */
const socketOptions = { autoSelectFamilyAttemptTimeout: 4_000 }
const poolOptions = { ...socketOptions, keepAlive: true, timeout: 5_000 }

/** HOST stands for both default ports. A URL drops its default port, which the list may have. */
export const isListedInsecure = ({ host, port, protocol }: URL, { insecureRegistries }: Settings): boolean =>
  insecureRegistries.includes(host) || (port === '' && insecureRegistries.includes(`${host}:${protocol === 'https:' ? 443 : 80}`))

export interface ConnectionOptions {
  readonly entry: HostEntry | undefined
  /** A server that a pod may control has named the URL, in a redirect or as its token server. */
  readonly isUntrusted: boolean
  readonly signal: AbortSignal
}

/** Throws 'RegistryUnavailable' if a pod's pull is led to a port of the host's loopback that is closed to pods. */
export async function connectionTo(url: URL, settings: Settings, { entry, isUntrusted, signal }: ConnectionOptions): Promise<Connection> {
  const isTls = url.protocol === 'https:'
  const { clusterNetwork } = settings
  const host = hostOf(url)
  const port = portOf(url)
  const route = await localRoute(url, settings, signal)
  const isConfined = isUntrusted && clusterNetwork !== undefined
  const isOpenPort = isLocalName(url) && clusterNetwork?.hostLoopbackPorts.includes(port)
  const engineHost = await closedEngineHost()
  // A local route for a name leads to the loopback.
  if (isConfined && !isOpenPort && (isHostOnly(host, engineHost) || (route && !isIP(host))))
    throw new CodedError('RegistryUnavailable', `the registry points to ${url.host}, but ${hostOnlyError(host, port).message}`)
  const isUsersOwn = route !== undefined && !clusterNetwork?.contains(host) && !clusterNetwork?.servesOnHost(port)
  const proxy = route ? undefined : proxyFor(url, settings.env)
  const trust = async (server: URL, own?: HostEntry) =>
    server.protocol === 'https:' ? { secureContext: await secureContextFor(server, settings.env, own) } : {}
  // A local server needs no TLS, unless a host entry gives its address. Then only that entry's scheme, ca and skip_verify apply.
  const isLocal = route !== undefined && entry?.address === undefined
  const options = { ...(await trust(url, entry)), rejectUnauthorized: !isLocal && !entry?.skipVerify && !isListedInsecure(url, settings) }
  if (proxy) {
    const Agent = isTls ? (await import('https-proxy-agent')).HttpsProxyAgent : (await import('http-proxy-agent')).HttpProxyAgent
    const agent: ProxyAgent = new Agent(proxy, { ...socketOptions, ...(await trust(proxy)), signal })
    const connect = agent.connect.bind(agent)
    agent.connect = async (...request) => asNewConnection(await connect(...request))
    return { options: { ...options, agent }, isLocal: false, isUsersOwn, proxy }
  }
  const agentOptions = { ...poolOptions, ...(isConfined && { lookup: outsideLookup(port, engineHost) }) }
  const agent = isTls ? new https.Agent(agentOptions) : new http.Agent(agentOptions)
  if (route) redirect(agent, route, isTls)
  return { options: { ...options, agent }, isLocal, isUsersOwn }
}

function redirect(agent: http.Agent, connect: Connect, isTls: boolean): void {
  const createConnection = (options: object, done: (error: unknown, socket?: Duplex) => void): void =>
    void connect().then((socket) => {
      // A pooled socket must close when the server closes it.
      socket.allowHalfOpen = false
      done(null, asNewConnection(isTls ? connectTls({ ...options, socket }) : socket))
    }, done)
  Object.assign(agent, { createConnection })
}

/** The proxy for a URL by HTTPS_PROXY, HTTP_PROXY and NO_PROXY. This machine is never proxied. */
export function proxyFor(url: URL, env: Environment): URL | undefined {
  const variable = (name: string) => env[name] || env[name.toLowerCase()]
  const name = url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY'
  const value = variable(name)
  if (!value || isLocalName(url) || listOf(variable('NO_PROXY')).some((rule) => bypasses(rule.toLowerCase(), url))) return undefined
  const proxy = value.includes('://') ? value : `http://${value}`
  if (!/^https?:/.test(proxy) || !URL.canParse(proxy)) throw new CodedError('InvalidOption', `${name} must be an http:// or https:// URL`)
  return new URL(proxy)
}

function bypasses(rule: string, url: URL): boolean {
  const host = hostOf(url)
  const [, network = '', bits] = /^(.+)\/(\d+)$/.exec(rule) ?? []
  if (isIP(network) !== 0) {
    const [family, bitsMax] = isIP(network) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const)
    const subnet = new BlockList()
    subnet.addSubnet(network, Math.min(Number(bits), bitsMax), family)
    return subnet.check(host, family)
  }
  const suffix = `.${rule.replace(/^\*?[.]/, '')}`
  return rule === '*' || `.${host}`.endsWith(suffix) || `.${url.hostname}:${portOf(url)}`.endsWith(suffix)
}
