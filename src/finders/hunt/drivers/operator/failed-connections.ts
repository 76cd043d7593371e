/**
 * Counts the connections that failed in a command's network namespace. There, nftables records the address of each refusal, which is
 * then looked up among the machine's listening sockets. Without nftables, every refusal counts.
 */
import { type ChildProcess, spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { endianness } from 'node:os'
import { formatIp } from '../../../../kubernetes/api/validation/ip.js'
import type { FailedConnections } from '../../ports.js'
import { inside, run, tool } from './namespace.js'

/** Only the reset that refuses a connection has the sequence number 0. */
const rules = `table inet hunt {
  set refused4 { type ipv4_addr . inet_service; flags dynamic; size 65535; }
  set refused6 { type ipv6_addr . inet_service; flags dynamic; size 65535; }
  chain output {
    type filter hook output priority 0;
    tcp flags & rst == rst tcp sequence 0 update @refused4 { ip saddr . tcp sport counter }
    tcp flags & rst == rst tcp sequence 0 update @refused6 { ip6 saddr . tcp sport counter }
  }
}`
const listenState = '0A'

/**
 * Returns a function that gives the totals. A datagram to a closed port stands for a DNS query, unless the namespace has a name server,
 * whose late replies are such datagrams too.
 */
export async function countFailures(holder: ChildProcess, hasNameServer: boolean): Promise<() => FailedConnections> {
  const path = `/proc/${holder.pid}/net/snmp`
  // It throws if /proc does not show the holder.
  readCounters(path)
  const newRefusals = await recordRefusals(holder).catch(() => undefined)
  let attempts = 0
  let refused = 0
  let unreachable = 0
  return () => {
    if (!existsSync(path)) return { refused, unreachable }
    const count = readCounters(path)
    const added = count('Tcp', 'AttemptFails') - attempts
    attempts += added
    if (added > 0) refused += newRefusals?.() ?? added
    unreachable = count('Ip', 'OutNoRoutes') + (hasNameServer ? 0 : count('Udp', 'NoPorts'))
    return { refused, unreachable }
  }
}

/** The function counts the refusals since its last call that the machine would have accepted. */
async function recordRefusals(holder: ChildProcess): Promise<() => number | undefined> {
  const [program = '', ...args] = [...inside(holder), tool('nft')]
  await run([program, ...args, rules])
  // A fault can close a port of the namespace, while another job has the same one open on the machine.
  const own = listeners(`/proc/${holder.pid}/net/tcp`)
  const seen = new Map<string, number>()
  return () => {
    const { status, stdout } = spawnSync(program, [...args, '-n', 'list table inet hunt'], { encoding: 'latin1' })
    if (status !== 0) return undefined
    const listening = new Set([...listeners('/proc/net/tcp'), ...listeners('/proc/net/tcp6')].filter((one) => !own.includes(one)))
    let added = 0
    for (const [, ip = '', port, packets] of stdout.matchAll(/([\da-f.:]+) \. (\d+) counter packets (\d+)/g)) {
      const accepting = [ip, '::', ...(ip.includes('.') ? ['0.0.0.0'] : [])]
      if (accepting.some((one) => listening.has(`${one} ${port}`))) added += Number(packets) - (seen.get(`${ip} ${port}`) ?? 0)
      seen.set(`${ip} ${port}`, Number(packets))
    }
    return added
  }
}

/** As "IP PORT". Java listens on IPv4 addresses that are mapped into IPv6. */
function listeners(path: string): string[] {
  return (existsSync(path) ? readFileSync(path, 'latin1').split('\n') : []).flatMap((line) => {
    const [, local = '', , state] = line.trim().split(/\s+/)
    if (state !== listenState) return []
    const [hex = '', port = ''] = local.split(':')
    const whole = endianness() === 'LE' ? Buffer.from(hex, 'hex').swap32() : Buffer.from(hex, 'hex')
    const bytes = /^0{20}ffff/.test(whole.toString('hex')) ? whole.subarray(12) : whole
    return `${formatIp({ family: bytes.length === 4 ? 4 : 6, bytes: [...bytes] })} ${Number.parseInt(port, 16)}`
  })
}

/** Each protocol has a line of names and a line of values. */
function readCounters(path: string): (protocol: string, name: string) => number {
  const lines = readFileSync(path, 'latin1').split('\n')
  return (protocol, name) => {
    const [names = [], values = []] = lines.filter((line) => line.startsWith(`${protocol}:`)).map((line) => line.split(' '))
    return Number(values[names.indexOf(name)] ?? 0)
  }
}
