/** Chooses the address at which a pod's connection reaches a server on this machine, and from which it comes. */
import { readFile } from 'node:fs/promises'
import { endianness, networkInterfaces } from 'node:os'
import { loopbackForPods } from '../../../base/cluster-names.js'

const readTable = (name: string): Promise<string> => readFile(`/proc/net/${name}`, 'latin1').catch(() => '')

/**
 * Servers such as Redis trust every client in 127.0.0.0/8, so a pod must not appear to be one. A machine that has no other address gives
 * pods only the servers that have bound `loopbackForPods` itself. For any other port, the result is then undefined.
 */
export async function addressForPods(protocol: 'tcp' | 'udp', port: number): Promise<string | undefined> {
  const online = Object.values(networkInterfaces())
    .flat()
    .find((one) => one?.family === 'IPv4' && !one.internal)
  return online?.address ?? (await idleAddress()) ?? ((await isBoundForPods(protocol, port)) ? loopbackForPods : undefined)
}

/** Node does not list the address of an interface that is down, such as an unused docker0. The machine can still reach itself there. */
async function idleAddress(): Promise<string | undefined> {
  const local = (await readTable('fib_trie')).matchAll(/-- ([\d.]+)\n\s+\/32 host LOCAL/g)
  return [...local].map(([, address]) => address).find((address) => !address?.startsWith('127.'))
}

async function isBoundForPods(protocol: 'tcp' | 'udp', port: number): Promise<boolean> {
  const bytes = Buffer.from(loopbackForPods.split('.').map(Number))
  const address = (endianness() === 'LE' ? bytes.reverse() : bytes).toString('hex')
  // A socket without a peer is a server's.
  const entry = `: ${address}:${port.toString(16).padStart(4, '0')} 00000000:0000 `
  return (await readTable(protocol)).includes(entry.toUpperCase())
}
