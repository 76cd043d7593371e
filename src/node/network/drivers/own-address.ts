/** Chooses the address of this machine through which a pod's connection reaches a local server. It is also the connection's source. */
import { readFile } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import { loopbackForPods } from '../../../base/cluster-names.js'

/** The default ports of Redis, its Sentinel, RabbitMQ and MongoDB, which trust every client in 127.0.0.0/8. */
const trustingPorts: readonly number[] = [6379, 26379, 5672, 15672, 27017]

/**
 * Returns an address outside the loopback range, because servers give extra trust to loopback clients. If the machine has no such address,
 * it returns `loopbackForPods`, which most servers treat differently from 127.0.0.1. For one of the `trustingPorts`, it then returns
 * undefined instead.
 */
export async function addressForPods(port: number): Promise<string | undefined> {
  const online = Object.values(networkInterfaces())
    .flat()
    .find((one) => one?.family === 'IPv4' && !one.internal)
  return online?.address ?? (await idleAddress()) ?? (trustingPorts.includes(port) ? undefined : loopbackForPods)
}

/**
 * Returns the address of an interface that is down, such as an unused docker0. networkInterfaces() omits such an address, but the machine
 * can still connect to itself there.
 */
async function idleAddress(): Promise<string | undefined> {
  const routes = await readFile('/proc/net/fib_trie', 'latin1').catch(() => '')
  const local = [...routes.matchAll(/-- ([\d.]+)\n\s+\/32 host LOCAL/g)]
  return local.map(([, address]) => address).find((address) => !address?.startsWith('127.'))
}
