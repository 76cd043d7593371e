/** The resolvers that this machine has: each is asked in turn until one answers. */
import { createSocket } from 'node:dgram'
import { readFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { parseResolvConf } from '../../network/resolv-conf.js'
import { frameOf, readFrames } from './frames.js'

const port = 53
const answerTimeoutMs = 2_000

export interface ResolversOptions {
  /** Addresses to ask, with their port where it is not 53. Default: those of /etc/resolv.conf at that moment. */
  readonly servers?: readonly { readonly ip: string; readonly port: number }[]
  /** Who is never asked: oneself. */
  readonly except: readonly string[]
}

/** The first answer to this message, which must have a number of its own; undefined when nobody gives one. */
export async function askResolvers(
  message: Uint8Array,
  protocol: 'udp' | 'tcp',
  { servers, except }: ResolversOptions,
): Promise<Uint8Array | undefined> {
  // Read each time: a machine that moves to another network has others.
  const known =
    servers ?? parseResolvConf(await readFile('/etc/resolv.conf', 'utf8').catch(() => '')).nameservers.map((ip) => ({ ip, port }))
  for (const server of known) {
    if (except.includes(server.ip)) continue
    const answer = await (protocol === 'udp' ? askByUdp : askByTcp)(message, server)
    if (answer) return answer
  }
  return undefined
}

const isAnswerTo = (message: Uint8Array, answer: Uint8Array): boolean =>
  answer.length >= 12 && answer[0] === message[0] && answer[1] === message[1] && ((answer[2] ?? 0) & 0x80) !== 0

function askByUdp(message: Uint8Array, server: { readonly ip: string; readonly port: number }): Promise<Uint8Array | undefined> {
  return new Promise((resolve) => {
    const socket = createSocket(server.ip.includes(':') ? 'udp6' : 'udp4')
    let hasEnded = false
    const end = (answer?: Uint8Array) => {
      if (hasEnded) return
      hasEnded = true
      clearTimeout(timer)
      socket.removeAllListeners('message').close()
      resolve(answer)
    }
    const timer = setTimeout(end, answerTimeoutMs)
    socket.on('error', () => end())
    // A connected socket hears only this server, and reports a closed port at once. Without a route, connect() emits 'error'.
    socket.once('connect', () => socket.send(message, (error) => error && end()))
    socket.connect(server.port, server.ip)
    socket.on('message', (answer) => {
      if (isAnswerTo(message, answer)) end(answer)
    })
  })
}

function askByTcp(message: Uint8Array, server: { readonly ip: string; readonly port: number }): Promise<Uint8Array | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host: server.ip, port: server.port, timeout: answerTimeoutMs })
    const end = (answer?: Uint8Array) => {
      socket.destroy()
      resolve(answer)
    }
    readFrames(socket, (answer) => {
      if (isAnswerTo(message, answer)) end(answer)
    })
    socket
      .on('timeout', () => end())
      .on('error', () => end())
      .on('close', () => resolve(undefined))
    socket.write(frameOf(message))
  })
}
