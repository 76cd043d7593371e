/** The kernel features that the tables of routers, nodes, Services and policies use, each as a table that needs it. Pure. */

export interface NftFeature {
  readonly name: string
  readonly modules: readonly string[]
  /** What does not work without it. Absent: Services do not work. */
  readonly neededFor?: string
  /** Input for `nft -f` that creates the table. */
  readonly commands: string
}

const prerouting = 'nat hook prerouting priority -100'
const postrouting = 'nat hook postrouting priority 100'
const forward = 'filter hook forward priority 0'

/** Gives each table its own name, so that all can be loaded at once. */
let trials = 0

function trial(rulesByHook: Readonly<Record<string, readonly string[]>>, setTypes: Readonly<Record<string, string>> = {}): string {
  const table = `ip t${++trials}`
  const sets = Object.entries(setTypes).map(
    ([name, type]) => `add ${type.includes(':') ? 'map' : 'set'} ${table} ${name} { type ${type}; }`,
  )
  const chains = Object.entries(rulesByHook).flatMap(([hook, rules], i) => [
    `add chain ${table} c${i} { type ${hook}; }`,
    `flush chain ${table} c${i}`,
    ...rules.map((rule) => `add rule ${table} c${i} ${rule}`),
  ])
  return [`add table ${table}`, ...sets, ...chains].join('\n')
}

export const nftFeatures: readonly NftFeature[] = [
  {
    name: 'NAT',
    modules: ['nft_chain_nat', 'nft_nat'],
    commands: trial({
      [prerouting]: ['meta mark set meta mark | 0x4000', 'meta l4proto 6 dnat to 10.0.0.1:80'],
      [postrouting]: ['meta mark & 0x4000 != 0 snat to 10.0.0.1 fully-random'],
    }),
  },
  { name: 'masquerade', modules: ['nft_masq'], commands: trial({ [postrouting]: ['oifname "uplink" masquerade'] }) },
  {
    name: 'fib',
    modules: ['nft_fib_ipv4'],
    commands: trial({
      'filter hook prerouting priority -300': ['fib daddr type local accept', 'iifname != "lo" fib saddr type local drop'],
    }),
  },
  {
    name: 'connection tracking',
    modules: ['nft_ct'],
    commands: trial({ [forward]: ['ct state established,related accept', 'ct state invalid drop', 'ct state new ct status dnat return'] }),
  },
  { name: 'reject', modules: ['nft_reject_ipv4'], commands: trial({ [forward]: ['meta l4proto 6 reject with tcp reset', 'reject'] }) },
  { name: 'numgen', modules: ['nft_numgen'], commands: trial({ [forward]: ['numgen random mod 2 == 0 accept'] }) },
  {
    name: 'verdict maps',
    modules: ['nf_tables'],
    commands: trial(
      { [forward]: ['ip daddr . meta l4proto . th dport vmap @ports', 'iifname vmap @links'] },
      { ports: 'ipv4_addr . inet_proto . inet_service : verdict', links: 'ifname : verdict' },
    ),
  },
  {
    name: 'dynamic sets',
    modules: ['nf_tables'],
    neededFor: 'Services with session affinity',
    commands: trial({ [forward]: ['update @clients { ip saddr }'] }, { clients: 'ipv4_addr; flags dynamic,timeout; timeout 1s' }),
  },
]
