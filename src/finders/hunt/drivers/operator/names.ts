/** The DNS server of a command's own network, and the files that lead its resolver there. */
import { Socket as UdpSocket } from 'node:dgram'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import type { Server } from 'node:net'
import { readFrames, writeFrame } from '../../../../kubernetes/node/dns/drivers/frames.js'
import { readQuery, writeResponse } from '../../../../kubernetes/node/dns/drivers/wire.js'
import { type DnsResponse, emptyResponse, type Question } from '../../../../kubernetes/node/dns/message.js'
import { tool } from './namespace.js'

const mountScript = 'for file in "$1"/*; do "$0" -n --bind "$file" "/etc/$(basename "$file")" || exit; done; shift; exec "$@"'

/** Returns the words to put before the command. The machine's files do not change. */
export async function useNameServer(folder: string, ip: string, searches: readonly string[]): Promise<string[]> {
  await mkdir(folder, { recursive: true })
  await writeFile(`${folder}/resolv.conf`, `nameserver ${ip}\nsearch ${searches.join(' ')}\noptions ndots:5\n`)
  // systemd-resolved and mDNS would take the names under .local.
  const sources = await readFile('/etc/nsswitch.conf', 'utf8').catch(() => '')
  const hosts = (line: string): string => `hosts: files ${line.includes('myhostname') ? 'myhostname ' : ''}dns`
  if (sources) await writeFile(`${folder}/nsswitch.conf`, sources.replace(/^hosts:.*/m, hosts))
  return [tool('unshare'), '-m', '/bin/sh', '-c', mountScript, tool('mount'), folder]
}

export function serveNames(listener: UdpSocket | Server, answer: (question: Question) => Promise<DnsResponse>): void {
  async function respond(bytes: Uint8Array, protocol: 'udp' | 'tcp', send: (bytes: Uint8Array) => void): Promise<void> {
    const query = readQuery(bytes)
    if (query) send(writeResponse(query, query.question ? await answer(query.question) : emptyResponse(query.refusal), protocol))
  }
  // The cluster or the socket may close during a query.
  const ignore = (): void => {}
  if (listener instanceof UdpSocket)
    listener.on('message', (bytes, { port, address }) =>
      respond(bytes, 'udp', (reply) => listener.send(reply, port, address, ignore)).catch(ignore),
    )
  else
    listener.on('connection', (socket) =>
      readFrames(socket.on('error', ignore), (bytes) => respond(bytes, 'tcp', (reply) => writeFrame(socket, reply, socket)).catch(ignore)),
    )
}
