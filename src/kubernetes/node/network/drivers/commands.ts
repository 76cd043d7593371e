/** Runs ip, nft and conntrack. Every command names its network namespace, so none touches the host's by accident. */

import { spawn } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { messageOf } from '../../../../base/errors.js'
import { toolPath } from '../../../../base/machine/host-tools.js'
import { type NftTable, tableUpdate } from '../nftables.js'

/** Only for clusters that span hosts. */
export const hostNamespace = '/proc/self/ns/net'

function run(program: string, args: readonly string[], input: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { env: { PATH: toolPath(), LC_ALL: 'C' } })
    let output = ''
    let errors = ''
    child.once('error', reject)
    child.stdout.on('data', (chunk) => (output += chunk))
    child.stderr.on('data', (chunk) => (errors += chunk))
    child.stdin.on('error', () => {}).end(input)
    child.once('close', (code, signal) => {
      if (code === 0) resolve(output)
      else reject(new Error(`${args[1]} failed: ${errors.trim().slice(0, 1_000) || (signal ?? `exit code ${code}`)}`))
    })
  })
}

/** Resolves with the command's output. */
export function runIn(namespace: string, command: readonly string[], input = ''): Promise<string> {
  return run('nsenter', [`--net=${namespace}`, ...command], input)
}

export async function ip(namespace: string, commands: readonly string[]): Promise<void> {
  await runIn(namespace, ['ip', '-batch', '-'], `${commands.join('\n')}\n`)
}

/** Creates a namespace that forwards IPv4, and binds it to `path`. `sysctls` are paths below /proc/sys/net/ipv4. */
export async function createNamespace(path: string, sysctls: Readonly<Record<string, number>> = {}): Promise<void> {
  await writeFile(path, '')
  const script = [
    'cd /proc/sys/net',
    ...Object.entries({ ip_forward: 1, icmp_ratelimit: 0, ...sysctls }).map(([name, value]) => `echo ${value} >ipv4/${name}`),
    // Link-local IPv6 would be a path around NetworkPolicy.
    'if [ -d ipv6 ]; then echo 1 >ipv6/conf/default/disable_ipv6; fi',
    // As kube-proxy sets it: after the kernel's 60 s, a half-closed connection would lose its NAT entry. Absent until conntrack is loaded.
    'echo 3600 >netfilter/nf_conntrack_tcp_timeout_close_wait || true',
  ]
  await run('unshare', [`--net=${path}`, 'sh', '-e'], script.join('\n'))
}

/** Runs one batch at a time. Items that arrive meanwhile form the next batch, and share its result. */
export function batched<Item, Result>(work: (items: Item[]) => Promise<Result>): (item: Item) => Promise<Result> {
  let previous: Promise<unknown> = Promise.resolve()
  let next: { readonly items: Item[]; readonly result: Promise<Result> } | undefined
  return (item) => {
    if (!next) {
      const items: Item[] = []
      const result = previous.then(() => {
        next = undefined
        return work(items)
      })
      previous = result.catch(() => {})
      next = { items, result }
    }
    next.items.push(item)
    return next.result
  }
}

/** Returns a function that brings the named table up to date, by sending only what changed. */
export function tableWriter(namespace: string, name: string): (table: NftTable) => Promise<void> {
  let applied: NftTable | undefined
  return batched(async (tables: NftTable[]) => {
    const table = tables.at(-1) as NftTable
    const steps = tableUpdate(name, applied, table)
    // After a failure the kernel's state is unknown, and the next write replaces the table.
    applied = undefined
    if (steps.length > 0) await nft(namespace, steps)
    applied = table
  })
}

/** In a user namespace nft cannot enlarge its netlink buffer, so a transaction that is too large is split. */
export async function nft(namespace: string, steps: readonly string[]): Promise<void> {
  try {
    // Through cat: nft opens /dev/stdin, which fails on the socket that Node gives a child.
    await runIn(namespace, ['sh', '-c', 'cat | nft -f -'], `${steps.join('\n')}\n`)
  } catch (error) {
    const parts = steps.length > 1 ? steps : (steps[0] ?? '').split('\n')
    if (parts.length < 2 || !messageOf(error).includes('Message too long')) throw error
    const size = Math.min(200, Math.ceil(parts.length / 2))
    for (let i = 0; i < parts.length; i += size) await nft(namespace, parts.slice(i, i + size))
  }
}
