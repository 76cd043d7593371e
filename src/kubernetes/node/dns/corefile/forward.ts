/** CoreDNS's forward plugin, for plain DNS. Servers are tried in the order given. */
import { routerAddresses } from '../../../../base/cluster-names.js'
import { canonicalAddress } from '../addresses.js'
import { emptyResponse } from '../message.js'
import type { Upstream, Upstreams } from '../sockets.js'
import { isInZone, normalize, type PluginFactory, parseZone, type Setup, unsupported } from './plugin.js'
import { CorefileError } from './syntax.js'

export const hostResolvConf = '/etc/resolv.conf'
const tuning = ['expire', 'health_check', 'max_age', 'max_concurrent', 'max_fails', 'max_idle_conns', 'policy', 'prefer_udp']
const upstreamsMax = 15

export const forward: PluginFactory = ({ args: [from = '', ...to], block = [] }, setup) => {
  if (to.length === 0 || to.length > upstreamsMax) throw new CorefileError(`it needs a zone and 1 to ${upstreamsMax} servers`)
  const zone = parseZone(from)
  const servers = to.map((text) => parseUpstream(text, setup))
  const except: string[] = []
  let isTcp = false
  for (const line of block)
    if (line.name === 'except') except.push(...line.args.map(parseZone))
    else if (line.name === 'force_tcp') isTcp = true
    else if (tuning.includes(line.name)) setup.skip(`forward's ${line.name}`, line.origin)
    else throw unsupported(line)
  const upstreams: Upstreams = { servers, isTcp }

  return async (request, next) => {
    const { question, query } = request
    const name = normalize(question.name)
    if (!isInZone(name, zone) || except.some((one) => isInZone(name, one))) return next(request)
    // A server block hands a rewritten name to the main block in this way.
    const own = ['127.0.0.1', setup.source.service('kube-system', 'kube-dns')?.spec?.clusterIP]
    if (servers.some((server) => server !== 'host' && server.port === 53 && own.includes(server.ip))) return request.resolve(question)
    // A response that came over TCP may be too large for the client's datagram.
    const isRaw = query && (!isTcp || query.protocol === 'tcp')
    const reply = await (isRaw ? setup.sockets.forward(query, upstreams) : setup.sockets.resolve(question, upstreams))
    return reply ?? emptyResponse('SERVFAIL')
  }
}

function parseUpstream(text: string, { isIsolated }: Setup): Upstream {
  if (text === hostResolvConf) return 'host'
  const plain = text.replace(/^dns:\/\//, '')
  if (plain.includes('://')) throw new CorefileError(`${text} is not supported, only plain DNS`)
  const [, address = plain, digits = '53'] = /^\[(.*)\]:(\d+)$/.exec(plain) ?? /^([^:]*):(\d+)$/.exec(plain) ?? []
  const ip = canonicalAddress(address)
  const port = Number(digits)
  if (!ip || port < 1 || port > 65_535)
    throw new CorefileError(`"${text}" is not an IP address with an optional port, or ${hostResolvConf}`)
  if (isIsolated && /^(127\.|0\.|169\.254\.|::|fe[89ab].:)/.test(ip) && !(ip === '127.0.0.1' && port === 53))
    throw new CorefileError(
      `the cluster cannot reach ${text}. For a server on the host, use ${routerAddresses.host}:${port} and --host-loopback-port ${port}`,
    )
  return { ip, port }
}
