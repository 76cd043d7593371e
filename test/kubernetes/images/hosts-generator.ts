/** Seeded registry configurations in containerd's two formats, with the servers that they name. */
import { stringify } from 'smol-toml'
import { createRandom } from '../../../src/base/random.js'

export interface Server {
  name: string
  port: number
  tls: 'none' | 'server' | 'mutual'
  /** What the server has. With `other`, the tag names a different image. With `manifests`, the server lacks the blobs. */
  content: 'all' | 'other' | 'manifests' | 'nothing' | 'forbidden' | 'down'
  login: 'none' | 'anonymous' | 'basic' | 'token'
  /** Whether the server, after its own login, redirects to a second server that needs another token. */
  redirects: boolean
}

export interface Scenario {
  registry: string
  byDigest: boolean
  isIndex: boolean
  hasSecret: boolean
  servers: Server[]
  /** The names of the servers that act as the registry itself, not as mirrors, and so get its credentials. */
  trusted: string[]
  /** The names of the servers that lack the capability `pull`. */
  unused: string[]
  /** The files below certs.d, by path. The contents `ca`, `cert`, `key` and `pair` are placeholders for the PEM files of those names. */
  files: Record<string, string>
  /** The table `registry` of config.toml. */
  table?: object
}

const paths = ['', '', '', '/', '/v2', '/v2/', '/hub', '/a/b/', '/v2/proxy', '/hub/v2', '//a/./b']
const capabilities = [undefined, undefined, [], ['pull'], ['pull', 'resolve'], ['Resolve', 'PULL', 'push'], ['resolve'], ['push']]
const hostOf = ({ name, port, tls }: Server) => (port === (tls === 'none' ? 80 : 443) ? name : `${name}:${port}`)

/** Returns the scenario for a seed. `pemDirectory` holds the PEM files that configurations name by absolute path. */
export function generateScenario(seed: string, format: 'hosts' | 'mirrors', pemDirectory: string): Scenario {
  const random = createRandom(seed)
  const chance = (share: number) => random.chance(share)
  const pick = <T>(items: readonly T[]): T => random.pick(items)

  function newServer(name: string, isTrusted: boolean, tls = pick<Server['tls']>(['none', 'none', 'server', 'server', 'mutual'])): Server {
    return {
      name,
      tls,
      port: chance(0.5) ? 5000 : tls === 'none' ? 80 : 443,
      content: pick(
        isTrusted ? ['all', 'all', 'all', 'all', 'nothing'] : ['all', 'all', 'other', 'manifests', 'nothing', 'forbidden', 'down'],
      ),
      login: pick(isTrusted ? ['none', 'anonymous', 'basic', 'token'] : ['none', 'none', 'anonymous']),
      redirects: chance(0.15),
    }
  }
  function urlOf(server: Server): string {
    const scheme = server.tls === 'none' ? 'http://' : pick(['https://', 'https://', ''])
    return `${scheme}${chance(0.15) ? `${server.name}:${server.port}` : hostOf(server)}${pick(paths)}`
  }
  function entryOf(server: Server) {
    const trust = pick([
      { ca: 'ca.crt' },
      { ca: [`${pemDirectory}/ca.crt`] },
      { skip_verify: true },
      { skip_verify: true },
      { skip_verify: false },
    ])
    const client = pick(['pair.pem', ['pair.pem'], [['client.cert', 'client.key']], undefined])
    return {
      ...(server.tls !== 'none' && trust),
      ...(server.tls === 'mutual' && { client }),
      ...(chance(0.3) && { override_path: chance(0.8) }),
      ...(chance(0.3) && { header: { 'x-test': pick([server.name, [server.name, 'second']]) } }),
    }
  }

  const origin = newServer('registry.test', true)
  const registry = chance(0.15) && origin.port === 443 ? 'registry.test:443' : hostOf(origin)
  const mirrors = ['c.test', 'a.test', 'b.test'].filter(() => chance(0.5)).map((name) => newServer(name, false))
  const scenario: Scenario = {
    registry,
    byDigest: chance(0.25),
    isIndex: chance(0.3),
    hasSecret: chance(0.8),
    servers: [origin, ...mirrors],
    trusted: [origin.name],
    unused: [],
    files: {},
  }

  if (format === 'mirrors') {
    const listed = chance(0.4) ? [...mirrors, origin] : mirrors
    const key = chance(0.25) ? '*' : registry
    const endpoint = listed.map((server) => (server === origin ? urlOf(origin).replace(/registry\.test(:\d+)?/, registry) : urlOf(server)))
    const trusts = [{ insecure_skip_verify: true }, { ca_file: `${pemDirectory}/ca.crt` }]
    const client = { cert_file: `${pemDirectory}/client.cert`, key_file: `${pemDirectory}/client.key` }
    const configs = scenario.servers
      .filter(({ tls }) => tls !== 'none' && chance(0.85))
      .map((server) => [
        server === origin ? registry : hostOf(server),
        { tls: { ...pick(trusts), ...(server.tls === 'mutual' && client) } },
      ])
    const decoy = key !== '*' && chance(0.3) && { '*': { endpoint: ['http://behind.test/decoy'] } }
    return { ...scenario, table: { mirrors: { ...decoy, [key]: { endpoint } }, configs: Object.fromEntries(configs) } }
  }

  const folders = [...(registry.includes(':') ? [`${registry.replace(':', '_')}_`] : []), registry, '_default']
  const folder = pick(folders)
  for (const later of folders.slice(folders.indexOf(folder) + 1))
    if (chance(0.4)) scenario.files[`${later}/hosts.toml`] = 'server = "http://behind.test/decoy"'
  Object.assign(scenario.files, { [`${folder}/ca.crt`]: 'ca', [`${folder}/client.cert`]: 'cert', [`${folder}/client.key`]: 'key' })
  // Without hosts.toml, the folder has Docker's layout.
  if (chance(0.1)) return scenario

  const hosts = mirrors.map((server) => {
    const allowed = pick(capabilities)
    if (allowed?.length && !/pull/i.test(allowed.join())) {
      // containerd skips such a host when it resolves, but then requests content from it. Troupe sends it nothing.
      server.content = 'nothing'
      scenario.unused.push(server.name)
    }
    return [urlOf(server), { ...entryOf(server), ...(allowed && { capabilities: allowed }) }]
  })
  const last = folder !== '_default' && chance(0.25) ? newServer('server.test', true) : origin
  if (last !== origin) {
    scenario.servers.push(last)
    scenario.trusted.push(last.name)
  }
  const server = last !== origin || last.tls === 'none' || chance(0.4) ? { server: urlOf(last) } : {}
  scenario.files[`${folder}/pair.pem`] = 'pair'
  scenario.files[`${folder}/hosts.toml`] = [
    stringify({ ...server, ...entryOf(last) }),
    // containerd 1.6 requires this table.
    '[host]',
    ...hosts.map(([url, entry]) => stringify({ host: { [url as string]: entry } })),
  ].join('\n')
  return scenario
}
