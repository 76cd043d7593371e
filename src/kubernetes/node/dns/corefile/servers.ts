/**
 * Compiles the ConfigMaps into a handler for queries. Unlike CoreDNS it never refuses a configuration: it reports and leaves out what it
 * cannot use, and always serves the cluster's domain.
 */
import { stockCorefile } from '../../../../base/cluster-names.js'
import { emptyResponse } from '../message.js'
import { ConfigFiles, type ConfigMapData } from './files.js'
import { forward, hostResolvConf } from './forward.js'
import { hosts } from './hosts.js'
import { kubernetes } from './kubernetes.js'
import {
  type Backends,
  type Handler,
  isInZone,
  normalize,
  type Plugin,
  type PluginFactory,
  parseZone,
  type Setup,
  zoneOf,
} from './plugin.js'
import { parseRewrite, rewrite } from './rewrite.js'
import { CorefileError, type Directive, type Origin } from './syntax.js'
import { template } from './template.js'

export interface Notice {
  /** 'Normal' is for a setting that has no effect on answers. */
  readonly type: 'Normal' | 'Warning'
  readonly origin: Origin
  readonly message: string
}

export interface CompiledCorefile {
  readonly handler: Handler
  readonly notices: readonly Notice[]
  /** Those of the server blocks. */
  readonly zones: readonly string[]
}

interface Server {
  readonly handler: Handler
  readonly hasCluster: boolean
  readonly origin: Origin
}

const log: PluginFactory = ({ args, block, origin }, setup) => {
  if (args.length > 0 || block) setup.skip("log's options", origin)
  return (request, next) => {
    setup.log(request.question)
    return next(request)
  }
}

const loadbalance: PluginFactory = ({ args, block }, { random }) => {
  if (block || args.some((policy) => policy !== 'round_robin')) throw new CorefileError('only round_robin is supported')
  return async (request, next) => {
    const reply = await next(request)
    if (reply instanceof Uint8Array) return reply
    const [aliases = [], others = []] = [true, false].map((wanted) =>
      reply.answers.filter(({ data }) => (data.type === 'CNAME') === wanted),
    )
    return { ...reply, answers: [...aliases, ...random.shuffle(others)] }
  }
}

const supported = ['log', 'loadbalance', 'rewrite', 'template', 'hosts', 'kubernetes', 'forward']
/** Troupe always logs errors, ends loops and applies changes. */
const builtIn = ['errors', 'loop', 'reload']
const withoutEffect = ['cache', 'health', 'ready', 'prometheus']
const corefile = { configMap: 'coredns', key: 'Corefile', line: 1 }

/** `machineNames` answers for the nodes and the host in every server block, before `forward`. */
export function compileCorefile(data: ConfigMapData, backends: Backends, machineNames: Plugin): CompiledCorefile {
  const notices: Notice[] = []
  const withStock = { ...data, coredns: { ...data.coredns, Corefile: stockCorefile(backends.domain) } }
  const candidates = [...(data.coredns ? [data] : []), withStock, { coredns: { Corefile: stockCorefile(backends.domain) } }]
  for (const candidate of candidates) {
    const compiler = new Compiler(candidate, backends, machineNames, notices)
    const handler = compiler.attempt(corefile, '', '; the stock Corefile is used', () => compiler.compile())
    if (handler) return { handler, notices, zones: compiler.zones }
  }
  throw new Error('The stock Corefile is invalid')
}

class Compiler {
  readonly #setup: Omit<Setup, 'zones'>
  readonly #machineNames: Plugin
  readonly #servers = new Map<string, Server>()

  constructor(data: ConfigMapData, backends: Backends, machineNames: Plugin, notices: Notice[]) {
    const warn = (message: string, origin: Origin) => void notices.push({ type: 'Warning', origin, message })
    const skip = (message: string, origin: Origin) => void notices.push({ type: 'Normal', origin, message })
    const files = new ConfigFiles(data, ({ message, origin = corefile }) => warn(message, origin))
    this.#setup = { ...backends, files, warn, skip }
    this.#machineNames = machineNames
  }

  get zones(): string[] {
    return [...this.#servers.keys()]
  }

  compile(): Handler {
    const { files, domain, warn } = this.#setup
    for (const block of files.servers()) this.attempt(block.origin, '', '; this server block is left out', () => this.#addServer(block))
    const servers = this.#servers
    const { zones } = this
    const clusterZones = zones.filter((zone) => servers.get(zone)?.hasCluster)
    const main = servers.get(zoneOf(domain, clusterZones) ?? '?')
    if (!main) throw new CorefileError(`no server block for ${domain} has the kubernetes plugin`)
    const hiding = servers.get(zoneOf(domain, zones) ?? '')
    if (hiding && hiding !== main) warn(`this server block would hide ${domain}, and is not used for it`, hiding.origin)
    for (const { configMap, key } of files.unread()) warn('the Corefile does not import or read this key', { configMap, key, line: 1 })
    return async (request) => {
      const name = normalize(request.question.name)
      const zone = zoneOf(name, zones)
      const server = isInZone(name, domain) && isInZone(domain, zone ?? '') ? main : servers.get(zone ?? '?')
      return server ? server.handler(request) : emptyResponse('REFUSED')
    }
  }

  /** Runs a step, and reports its CorefileError between the two texts. */
  attempt<T>(origin: Origin, before: string, after: string, step: () => T): T | undefined {
    try {
      return step()
    } catch (error) {
      if (!(error instanceof CorefileError)) throw error
      this.#setup.warn(before + error.message + after, error.origin ?? origin)
      return undefined
    }
  }

  #addServer({ name, args, block, origin }: Directive): void {
    if (!block) throw new CorefileError(`"${name}" is outside a server block. Plugins go into a key that ends in .override`)
    const zones = [name, ...args].flatMap((word) => word.split(',').filter(Boolean)).map(parseServerZone)
    const taken = zones.find((zone) => this.#servers.has(zone))
    if (taken !== undefined)
      throw new CorefileError(`the zone "${taken || '.'}" already has a server block. Add to it in a key that ends in .override`)
    const server = { ...this.#chain(block, { ...this.#setup, zones }), origin }
    for (const zone of zones) this.#servers.set(zone, server)
  }

  /** Plugins run in CoreDNS's fixed order, not in the order of the file. */
  #chain(block: readonly Directive[], setup: Setup): Omit<Server, 'origin'> {
    for (const { name, origin } of block)
      if (withoutEffect.includes(name)) setup.skip(name, origin)
      else if (!supported.includes(name) && !builtIn.includes(name))
        setup.warn(`the plugin "${name}" is not supported, and is left out`, origin)
    const all = <T>(name: string, create: (directive: Directive, setup: Setup) => T): T[] =>
      block.flatMap(
        (one) => (one.name === name && this.attempt(one.origin, `${name}: `, '; it is left out', () => create(one, setup))) || [],
      )
    const cluster = all('kubernetes', kubernetes)
    const forwards = all('forward', forward)
    const lost = block.find(({ name, args }) => name === 'forward' && args[0] === '.')
    if (lost && forwards.length === 0 && setup.zones.includes('')) {
      setup.warn("the host's resolvers are used instead", lost.origin)
      forwards.push(forward({ ...lost, args: ['.', hostResolvConf], block: [] }, setup))
    }
    const plugins = [
      ...all('log', log),
      ...all('loadbalance', loadbalance),
      rewrite(all('rewrite', parseRewrite)),
      ...all('template', template),
      ...all('hosts', hosts),
      ...cluster,
      this.#machineNames,
      ...forwards,
    ]
    if (plugins.length > pluginsMax) throw new CorefileError(`it has more than ${pluginsMax} plugins`)
    const end: Handler = async () => emptyResponse('SERVFAIL')
    return {
      handler: plugins.reduceRight<Handler>((next, plugin) => async (request) => plugin(request, next), end),
      hasCluster: cluster.length > 0,
    }
  }
}

/** Each plugin takes stack space. All rewrite rules count as one. */
const pluginsMax = 200

function parseServerZone(key: string): string {
  const [, zone, port = '53'] = /^(?:dns:\/\/)?(.*?)(?::(\d+))?$/.exec(key) ?? []
  if (zone === undefined || zone.includes('://') || port !== '53')
    throw new CorefileError(`"${key}" is not supported, only plain DNS on port 53`)
  return parseZone(zone)
}
