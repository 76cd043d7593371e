/** An nftables table as data, and the commands that turn one version of it into the next. Pure. */

export interface NftChain {
  /** For a base chain: `nat hook prerouting priority -100`. Fixed for a given chain name. */
  readonly hook?: string
  readonly rules: readonly string[]
}

/** A set, or a map if its type contains a colon. */
interface NftSet {
  /** With any flags: `ipv4_addr; flags dynamic,timeout`. Fixed for a given set name. */
  readonly type: string
  /** Key to value. The values of a set are empty. */
  readonly elements: Record<string, string>
}

export interface NftTable {
  readonly chains: Record<string, NftChain>
  readonly sets: Record<string, NftSet>
}

export type NftFamily = 'ip' | 'netdev'

export const emptyTable = (): NftTable => ({ chains: {}, sets: {} })

/** A packet with this mark leaves its node with the node's address as its source. */
export const masqueradeMark = '0x4000'
export const markForMasquerade = `meta mark set meta mark | ${masqueradeMark}`

const protocols = new Map([
  ['TCP', 6],
  ['UDP', 17],
  ['SCTP', 132],
])

/** The IP protocol number; names would need /etc/protocols. */
export const protocolNumber = (protocol = 'TCP'): number => protocols.get(protocol) ?? 0

const kindOf = ({ type }: NftSet): string => (type.includes(':') ? 'map' : 'set')

/**
 * The steps from `before` to `after`; with no `before`, the table is replaced. Sets that the kernel fills (session affinity)
 * keep their contents. Each step refers only to what earlier steps made, so a long list can be split into transactions.
 */
export function tableUpdate(name: string, before: NftTable | undefined, after: NftTable, family: NftFamily = 'ip'): string[] {
  const table = `${family} ${name}`
  const old = before ?? emptyTable()
  const steps = before ? [] : [`add table ${table}\ndelete table ${table}\nadd table ${table}`]
  const chains = Object.entries(after.chains)
  const added = chains.filter(([chain]) => !old.chains[chain])
  const changed = chains.filter(([chain, { rules }]) => old.chains[chain] && old.chains[chain].rules.join('\n') !== rules.join('\n'))
  const removed = Object.keys(old.chains).filter((chain) => !after.chains[chain])
  const fill = ([chain, { rules }]: [string, NftChain]) =>
    steps.push([`flush chain ${table} ${chain}`, ...rules.map((rule) => `add rule ${table} ${chain} ${rule}`)].join('\n'))

  for (const [id, set] of Object.entries(after.sets))
    if (!old.sets[id]) steps.push(`add ${kindOf(set)} ${table} ${id} { type ${set.type}; }`)
  for (const [chain, { hook }] of added) steps.push(`add chain ${table} ${chain}${hook ? ` { type ${hook}; }` : ''}`)
  added.forEach(fill)
  for (const [id, { elements }] of Object.entries(after.sets))
    for (const step of elementUpdate(`${table} ${id}`, old.sets[id]?.elements ?? {}, elements)) steps.push(step)
  changed.forEach(fill)
  for (const chain of removed) steps.push(`flush chain ${table} ${chain}`)
  for (const [id, set] of Object.entries(old.sets)) if (!after.sets[id]) steps.push(`delete ${kindOf(set)} ${table} ${id}`)
  for (const chain of removed) steps.push(`delete chain ${table} ${chain}`)
  return steps
}

function* elementUpdate(set: string, before: NftSet['elements'], after: NftSet['elements']): Iterable<string> {
  const remove = (key: string) => `delete element ${set} { ${key} }`
  for (const key of Object.keys(before)) if (!(key in after)) yield remove(key)
  for (const [key, value] of Object.entries(after))
    if (before[key] !== value) yield `${key in before ? `${remove(key)}\n` : ''}add element ${set} { ${key}${value && ` : ${value}`} }`
}
