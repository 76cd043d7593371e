/** The CsiHost port on unix sockets and files. gRPC is loaded when the first driver appears. */

import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { lstat, mkdir, readdir, rm, rmdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { writeAtomically } from '../../../../base/machine/atomic-write.js'
import type { Call, ServiceTable } from '../../runtime/message-table.js'
import type { CsiHost } from '../csi/host.js'
import { openSocketAlias } from './socket-alias.js'

const directoryOptions = { recursive: true, mode: 0o750 }

export function createCsiHost(directory: string): CsiHost {
  const records = join(directory, 'csi')
  for (const name of ['csi', 'pods', 'plugins', 'plugins_registry']) mkdirSync(join(directory, name), directoryOptions)
  const files = readdirSync(records).filter((name) => name.endsWith('.json'))
  return {
    inherited: new Map(files.map((name) => [basename(name, '.json'), JSON.parse(readFileSync(join(records, name), 'utf8'))])),
    sockets: () => findSockets(join(directory, 'plugins_registry')),
    connect,
    async save(key, record) {
      const file = join(records, `${key}.json`)
      if (!record) return rm(file, { force: true })
      await writeAtomically(file, JSON.stringify(record), { flush: true })
      // A staging path whose mount is broken cannot be examined. Its driver must get the chance to repair it.
      for (const path of [record.staging, record.target && dirname(record.target)])
        if (path) await mkdir(join(directory, path), directoryOptions).catch(() => {})
    },
    async prune(path) {
      for (const each of [path, dirname(path)]) await rmdir(join(directory, each)).catch(() => {})
    },
    cdiSpecs: async (directories) => (await import('./cdi-specs.js')).readCdiSpecs(directories),
    sha256: (text) => createHash('sha256').update(text).digest('hex'),
  }
}

async function findSockets(directory: string): ReturnType<CsiHost['sockets']> {
  const found = (await readdir(directory)).map(async (name) => {
    const path = join(directory, name)
    const stats = name.startsWith('.') ? undefined : await lstat(path).catch(() => undefined)
    if (stats?.isDirectory()) return findSockets(path).catch(() => [])
    return stats?.isSocket() ? [{ path, id: `${path} ${stats.ino} ${stats.mtimeMs}` }] : []
  })
  return (await Promise.all(found)).flat()
}

/** Calls are rare and drivers restart, so each call has a connection of its own. */
function connect<S extends ServiceTable>(socket: string, service: S): Call<S> {
  return async (method, request, timeoutMs) => {
    const { GrpcChannel } = await import('../../runtime/drivers/grpc.js')
    const alias = await openSocketAlias(socket)
    const channel = new GrpcChannel(alias.path)
    try {
      return await channel.service(service)(method, request, timeoutMs)
    } catch (error) {
      throw alias.rpcError(error, `${method}: `)
    } finally {
      channel.close()
      await alias.close()
    }
  }
}
