/**
 * Reserves a range of loopback addresses for a cluster. Without network namespaces, all clusters on a machine share 127.0.0.0/8. Each
 * claims a number by listening on a fixed port of an address in that number's range, so the kernel enforces exclusivity.
 */
import { randomInt } from 'node:crypto'
import { createServer, type Server } from 'node:net'
import { CodedError } from '../../../base/errors.js'

export interface LoopbackShare {
  /** 128 to 253: pods and nodes are in 127.<number>.0.0/16, Services in 127.<number - 127>.0.0/16. */
  readonly number: number
  release(): void
}

const first = 128
const count = 126
const claimPort = 20_250

/** Claims any free number, or `wanted` for a data directory whose Service addresses depend on it. Throws 'ListenFailed' if none is free. */
export async function claimLoopback(wanted: number | undefined): Promise<LoopbackShare> {
  const start = randomInt(count)
  const numbers = wanted === undefined ? Array.from({ length: count }, (_, i) => first + ((start + i) % count)) : [wanted]
  for (const number of numbers) {
    const server = await hold(`127.${number}.255.254`)
    if (server) return { number, release: () => void server.close() }
  }
  const what = wanted === undefined ? 'every share of the loopback addresses' : `127.${wanted}.0.0/16`
  throw new CodedError('ListenFailed', `Cannot have addresses for pods: ${what} is in use by another cluster`)
}

function hold(host: string): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy())
    server.once('error', () => resolve(undefined))
    server.listen(claimPort, host, () => {
      server.unref()
      resolve(server)
    })
  })
}
