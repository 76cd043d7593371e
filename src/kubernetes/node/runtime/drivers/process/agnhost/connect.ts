/** `agnhost connect HOST:PORT` attempts a connection and reports the result. */
import { lookup } from 'node:dns/promises'
import { connect as connectTcp } from 'node:net'
import type { Flags } from './flags.js'
import { datagram } from './netexec.js'

/** Exits with 0 on success. Otherwise prints TIMEOUT, DNS, REFUSED, OTHER or UNKNOWN to standard error and exits with 1. */
export async function connect(flags: Flags): Promise<void> {
  const end = (word: string): never => {
    process.stderr.write(`${word}\n`)
    process.exit(1)
  }
  const [, host = '', port = ''] = /^\[?(.*?)\]?:(\d+)$/.exec(flags.rest[0] ?? '') ?? []
  if (!port) return end(`UNKNOWN: address ${flags.rest[0] ?? ''}: missing port in address`)
  const protocol = flags.text('protocol', 'tcp')
  if (protocol !== 'tcp' && protocol !== 'udp') return end(`Unsupported protocol\n${protocol}`)
  const found = await lookup(host).catch((error: Error) => end(`DNS: ${error.message}`))
  const timeoutMs = flags.duration('timeout') || 2 ** 31 - 1
  const attempt =
    protocol === 'udp'
      ? datagram(found.address, Number(port), `${flags.text('udp-data', 'hostname')}\n`, timeoutMs)
      : new Promise((resolve, reject) => {
          connectTcp(Number(port), found.address).once('connect', resolve).once('error', reject)
          setTimeout(() => reject(new Error('i/o timeout')), timeoutMs)
        })
  await attempt.catch((error: NodeJS.ErrnoException) =>
    end(error.code === 'ECONNREFUSED' ? 'REFUSED' : /timeout/.test(error.message) ? 'TIMEOUT' : `OTHER: ${error.message}`),
  )
  process.exit(0)
}
