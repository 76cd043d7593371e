/**
 * Finds network addresses in the value of a variable or a flag, or in a configuration file. It returns only hosts and ports, so that
 * no credential reaches a message.
 */

export interface Address {
  /** The host name in lower case. `*` replaces a variable whose value is unknown. */
  readonly host: string
  readonly port?: number | undefined
  /** The default port of the URL's scheme. It is set only if the URL has no explicit port. */
  readonly defaultPort?: number | undefined
  readonly protocol?: 'TCP' | 'UDP' | undefined
  /** Whether the text is certainly an address. If false, it only looks like an address, as the image name `redis:7` does. */
  readonly isSure: boolean
}

/** Only this many characters of a value are searched. */
const lengthMax = 100_000
const wordLengthMax = 2_000

export const defaultPorts: ReadonlyMap<string, number> = new Map([
  ['http', 80],
  ['ws', 80],
  ['https', 443],
  ['wss', 443],
  ['postgres', 5432],
  ['postgresql', 5432],
  ['mysql', 3306],
  ['mariadb', 3306],
  ['redis', 6379],
  ['mongodb', 27017],
  ['amqp', 5672],
  ['nats', 4222],
  ['mqtt', 1883],
])
/** Network schemes besides those in `defaultPorts`. A URL with any other scheme, such as s3 or file, counts only if it has a port. */
const networkScheme = /^(grpcs?|tcp|udp|dns|rediss|amqps|ldaps?|smtps?|bolt|neo4j|sqlserver|memcached?|clickhouse|kafka)$/

const hostKey = /(host|hostname|addr|address|addresse|endpoint)s?$/
const vagueKey = /(server|url|uri|dsn|broker|node|seed|peer|service|svc|upstream|backend|target|connect|connection|master|leader)s?$/
/** Keys whose values are the pod's own address, an address for browsers, or not an address at all. */
const ignoredKey =
  /noproxy|allowed|trusted|cors|origins?$|v(irtual)?host|listen(?!er)|bind(?!ing)|advertise|public|external|redirect|callback|issuer|audience|image$|^host(name)?$/
const credentialKey = /(password|passwd|pass|pwd|token|secret|key|credentials?|auth)$/
const notHosts = /^(localhost|true|false|none|null|nil|auto|yes|no|on|off|any|all|default|disabled|enabled|unix|stdout|stderr|changeme)$/

const plain = (key: string): string => key.toLowerCase().replace(/[^a-z\d]/g, '')

export const isHostKey = (key: string): boolean => hostKey.test(plain(key)) || vagueKey.test(plain(key))

/** Returns the addresses in `value`. `key` is the name of the variable or flag that has the value, or '' if there is no name. */
export function addressesIn(key: string, value: string): Address[] {
  const name = plain(key)
  if (ignoredKey.test(name) || credentialKey.test(name)) return []
  const text = value.slice(0, lengthMax).replace(/\$\([^()\n]{0,200}\)|\$\{[^{}\n]{0,200}\}|\{\{[^{}\n]{0,200}\}\}|\$\w+|%[sd]\b/g, '*')
  if (/\n|\S\s+\S/.test(text.trim().replace(/,\s+/g, ','))) return inText(text)
  const found = inWord(text.replace(/\s/g, ''), isHostKey(key))
  return hostKey.test(name) ? found.map((one) => ({ ...one, isSure: true })) : found.map((one) => withPortSure(one, vagueKey.test(name)))
}

const withPortSure = (address: Address, isSure: boolean): Address => (isSure && address.port ? { ...address, isSure } : address)

/**
 * Parses a word that is a URL, a connection string or a list of addresses. In a list, a name without a port counts only if `isBareName` is
 * set or the name contains `.svc`.
 */
function inWord(word: string, isBareName: boolean): Address[] {
  if (word.length > wordLengthMax) return []
  if (word.includes('://')) return word.split(/[,;](?=(?:[\w.-]{1,100}=)?[a-z][\w+.:-]{0,40}:\/\/)/i).flatMap(inUrl)
  const [, tcp] = /(?:^|@)tcp\(([^()]*)\)/.exec(word) ?? []
  if (tcp) return parsed(tcp, { isSure: true, protocol: 'TCP' })
  if (/=.*;|^(host|server)=/i.test(word)) return inConnectionString(word)
  if (word.includes('@') && !/^[\w.-]+@[\w.*-]+:\d+(,|$)/.test(word)) return []
  return word
    .split(/[,;]/)
    .flatMap((one) => parsed(one.replace(/^[\w.-]+@/, '').replace(/(:\d+)\/.*/, '$1'), { isSure: false }))
    .map((one) => (/\.svc(\.|$)/.test(one.host) ? { ...one, isSure: true } : one))
    .filter(({ port, isSure }) => isSure || isBareName || (port ?? 0) >= 80)
}

function inUrl(url: string): Address[] {
  const [, fullScheme = '', rest = ''] = /([a-z][\w+.-]{0,40}):\/\/(.*)/i.exec(url) ?? []
  const scheme = fullScheme.toLowerCase().replace(/\+(?!srv).*/, '')
  // A password may contain an unescaped @, so everything up to the last @ is dropped. If that part seems to contain a path, the host is
  // ambiguous and the URL is ignored.
  const at = rest.lastIndexOf('@')
  if (/^[^:]*[/?#]|^[^:]*:\d+[/?#]/.test(rest.slice(0, Math.max(at, 0)))) return []
  const [authority = ''] = rest
    .slice(at + 1)
    .replace(scheme === 'dns' ? /^\// : /^$/, '')
    .split(/[/?#;]/)
  const isKnown = defaultPorts.has(scheme) || networkScheme.test(scheme)
  const protocol = scheme === 'udp' ? 'UDP' : defaultPorts.has(scheme) || /^(grpc|tcp)$/.test(scheme) ? 'TCP' : undefined
  return authority
    .split(',')
    .flatMap((one) => parsed(one, { isSure: true, protocol, defaultPort: defaultPorts.get(scheme) }))
    .filter(({ port }) => isKnown || port !== undefined)
}

/** Parses a connection string such as "host=db port=5432" or "Server=db,1433;Database=shop". */
function inConnectionString(text: string): Address[] {
  const [, host = '', ownPort] = /(?:^|[\s;"'])(?:host|server|data source)=(?:tcp:)?([\w.*-]+)(?:[,:](\d+))?(?=[\s;"']|$)/i.exec(text) ?? []
  const port = ownPort ?? /(?:^|[\s;])port=(\d+)/i.exec(text)?.[1]
  return parsed(port ? `${host}:${port}` : host, { isSure: true })
}

/**
 * Finds the addresses in a script or a file. A program may ignore any part of such a text, so they get `isSure: false`, unless the whole
 * text is a one-line connection string.
 */
function inText(text: string): Address[] {
  const lines = text.split('\n').filter((line) => line.length <= wordLengthMax && !/^\s*(#|\/\/|;|--\s|<!--)/.test(line))
  if (lines.length === 1 && /^\s*\w+( \w+)?=/.test(text) && inConnectionString(text).length > 0) return inConnectionString(text)
  const aliases = [...text.matchAll(/\bupstream[ \t]+([\w.-]+)\s*\{/g)].map((match) => match[1])
  return lines
    .flatMap((line, i) => inLine(line, lines[i + 1] ?? ''))
    .filter(({ host, port }) => port !== undefined || !aliases.includes(host))
    .map((one) => ({ ...one, isSure: false }))
}

function inLine(line: string, next: string): Address[] {
  const [, key = '', value = ''] = /^[\s"'-]*([\w.-]+)["']?(?:\s*[:=]\s*|\s+)["']?([^\s"',;]*)/.exec(line) ?? []
  if (ignoredKey.test(plain(key).replace(/^host(name)?$/, '')) || credentialKey.test(plain(key))) return []
  const port = /port["']?(?:\s*[:=]\s*|\s+)["']?(\d+)\b/i.exec(next)?.[1]
  const named = hostKey.test(plain(key)) && !value.includes(':') ? parsed(port ? `${value}:${port}` : value, { isSure: false }) : []
  const [, host, hostPort] = /(?:\bnslookup|\bnc(?: -\w+(?: \d+)?)*| -h| --host) ([a-z][\w.-]*)(?: (?:-p )?(\d+)\b)?/.exec(line) ?? []
  const called = host ? parsed(hostPort ? `${host}:${hostPort}` : host, { isSure: false }) : []
  const words = line.split(/[\s"'`<>[\]{}]+/).map((word) => word.replace(/^[\w.-]+=|[,;)]+$/g, ''))
  const found = words.filter((word) => /:|\.svc\b/.test(word)).flatMap((word) => inWord(word, false))
  return [...named, ...called, ...found.filter((one) => !named.some(({ host }) => host === one.host))]
}

function parsed(text: string, known: Omit<Address, 'host' | 'port'>): Address[] {
  const [, host, port] = /^([a-z*][a-z\d*-]{0,70}(?:\.[a-z\d*-]{1,70}){0,12}\.?)(?::(\d{1,5}|\*))?$/.exec(text.toLowerCase()) ?? []
  if (!host || host.endsWith('-') || notHosts.test(host)) return []
  if (port === undefined) return [{ ...known, host }]
  return [{ ...known, host, port: Number(port) || undefined, defaultPort: undefined }]
}
