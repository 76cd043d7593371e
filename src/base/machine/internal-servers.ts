/**
 * The API servers that the user has opened to the pods of their other clusters, by asking for a kubeconfig with --internal. Each has a link,
 * named after its port, to its cluster's data directory. So it stays open across restarts, and closes when that cluster is deleted.
 */
import { existsSync, rmSync, symlinkSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { endianness } from 'node:os'
import { dirname, join } from 'node:path'
import { loopbackForPods } from '../cluster-names.js'
import { makeDirectory } from './make-directory.js'
import { stateDir } from './user-directories.js'

const linkOf = (port: number): string => join(stateDir(), 'internal-servers', String(port))

export function openToPods(port: number, dataDir: string): void {
  // Only on Linux do pods run outside a container.
  if (process.platform !== 'linux') return
  const link = linkOf(port)
  makeDirectory(dirname(link), 0o700)
  rmSync(link, { force: true })
  symlinkSync(dataDir, link)
}

/** While the cluster is stopped, another server may have its port. Only an API server listens on exactly `loopbackForPods`. */
export async function isOpenToPods(port: number): Promise<boolean> {
  if (!existsSync(linkOf(port))) return false
  const address = Buffer.from(loopbackForPods.split('.').map(Number))
  if (endianness() === 'LE') address.reverse()
  const local = `${address.toString('hex')}:${port.toString(16).padStart(4, '0')}`
  const listeningState = '0A'
  return (await readFile('/proc/net/tcp', 'latin1')).includes(`: ${local.toUpperCase()} 00000000:0000 ${listeningState} `)
}
