/** Chooses the address at which a pod's connection reaches a server on this machine, and from which it comes. */
import { readFile } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import { loopbackForPods } from '../../../base/cluster-names.js'

/** The default ports of Redis, its Sentinel, RabbitMQ and MongoDB, which trust every client in 127.0.0.0/8. */
const trustingPorts: readonly number[] = [6379, 26379, 5672, 15672, 27017]

/**
 * Returns an address outside the loopback, because servers trust clients on it. If the machine has none, it returns `loopbackForPods`,
 * which most servers tell apart from 127.0.0.1, or undefined for `trustingPorts`.
 */
export async function addressForPods(port: number): Promise<string | undefined> {
  const online = Object.values(networkInterfaces())
    .flat()
    .find((one) => one?.family === 'IPv4' && !one.internal)
  return online?.address ?? (await idleAddress()) ?? (trustingPorts.includes(port) ? undefined : loopbackForPods)
}

/** Node does not list the address of an interface that is down, such as an unused docker0. The machine can still reach itself there. */
async function idleAddress(): Promise<string | undefined> {
  const routes = await readFile('/proc/net/fib_trie', 'latin1').catch(() => '')
  const local = [...routes.matchAll(/-- ([\d.]+)\n\s+\/32 host LOCAL/g)]
  return local.map(([, address]) => address).find((address) => !address?.startsWith('127.'))
}
