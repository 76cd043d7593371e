/**
 * Port mapping, for the process runtime on hosts whose loopback has only 127.0.0.1, such as macOS. Pods, nodes and Services keep
 * their 127.x.y.z addresses in the API, but a listener really binds a free port of 127.0.0.1 and records it in a shared directory:
 * the file TCP-127.244.1.10-80 contains that port. Clients look it up there. The pods' side is port-map-shims.ts.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { ForwardProtocol } from '../forward.js'
import type { Address } from '../protocol.js'

export interface PortMap {
  /** What to bind in order to listen on this address. */
  bindAddress(address: Address): Address
  /** Records the port that was bound. Returns the function that removes the record. */
  record(protocol: ForwardProtocol, address: Address, boundPort: number): () => void
  /** Where to connect. A program that maps no ports is found on its own port of 127.0.0.1. */
  resolve(protocol: ForwardProtocol, address: Address): Address
}

const loopback = '127.0.0.1'

/** Without a directory, every address stands for itself. */
export function openPortMap(directory: string | undefined): PortMap {
  const isMapped = ({ host }: Address) => directory !== undefined && host !== loopback && /^127(\.\d+){3}$/.test(host)
  const fileOf = (protocol: string, { host, port }: Address) => `${directory}/${protocol}-${host}-${port}`
  return {
    bindAddress: (address) => (isMapped(address) ? { host: loopback, port: 0 } : address),
    record(protocol, address, boundPort) {
      if (!isMapped(address)) return () => {}
      const file = fileOf(protocol, address)
      writeFileSync(file, String(boundPort))
      return () => {
        // Another proxy may have taken the address over.
        if (readPort(file) === boundPort) rmSync(file, { force: true })
      }
    },
    resolve: (protocol, address) =>
      isMapped(address) ? { host: loopback, port: readPort(fileOf(protocol, address)) || address.port } : address,
  }
}

/** 0 if there is no valid record. */
function readPort(file: string): number {
  try {
    const port = Number.parseInt(readFileSync(file, 'utf8'), 10)
    return port > 0 && port < 65_536 ? port : 0
  } catch {
    return 0
  }
}
