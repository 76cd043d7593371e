/** Chooses the address of this machine through which a pod's connection reaches a local server. It is also the connection's source. */
import { readFile } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'

/**
 * Returns an address outside the loopback range, because many servers let loopback clients in without a password. Undefined if the machine
 * has no such address.
 */
export async function addressForPods(): Promise<string | undefined> {
  const online = Object.values(networkInterfaces())
    .flat()
    .find((one) => one?.family === 'IPv4' && !one.internal && !one.address.startsWith('127.'))
  return online?.address ?? idleAddress()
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
