/**
 * The server of the process runtime. One such process per cluster owns the container processes of all nodes, as containerd does for one
 * machine. Kubelets connect over a unix socket, and find their containers again after a restart.
 *
 * The server watches its standard input. When the cluster's process dies for any reason, the pipe closes and the server kills all
 * containers. If the server itself dies, the kernel kills its children (parent-death signal, PID namespaces), and the cluster's next server
 * kills any survivors by their environment marker.
 *
 * Run as: node server.js '<ServerOptions as JSON>'. It prints {"type":"ready"} to standard output once it listens.
 */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { MemoryOptions, RuntimeInfo } from '../../runtime.js'
import { openControlGroups } from '../cgroups.js'
import { localVolumeCalls } from '../local-volumes.js'
import { describeMachine } from '../machine.js'
import { type Calls, serveRuntime } from '../serve.js'
import { killMarked } from '../stragglers.js'
import { directoryBytes, readVolumeFile } from '../volume-files.js'
import { Containers } from './containers.js'
import { featuresOf, levelWarnings } from './features.js'
import { probeLevel } from './level.js'
import { mountMemory } from './memory.js'
import { writePrograms } from './programs.js'

export interface ServerOptions {
  /** Path of the unix socket, at most 107 bytes. */
  readonly socket: string
  /** Holds the containers' roots, which are removed at start, and the built-in programs. */
  readonly directory: string
  /** An id that is unique to the cluster on this machine. It marks the cluster's processes. */
  readonly cluster: string
  readonly level?: 'auto' | 'ns' | 'plain'
  /** Directories that no container may see. */
  readonly hidden?: readonly string[]
}

async function main(options: ServerOptions): Promise<void> {
  // Containers expect the usual umask, whatever the user's shell has.
  process.umask(0o022)
  killMarked(`${options.cluster}/`)
  const programs = join(options.directory, 'programs')
  rmSync(join(options.directory, 'containers'), { recursive: true, force: true })
  writePrograms(programs)
  const level = probeLevel(options.directory, options.level ?? 'auto')
  const containers = new Containers({
    directory: options.directory,
    programs,
    cluster: options.cluster,
    level,
    groups: openControlGroups(),
    hidden: options.hidden ?? [],
  })

  const end = () => {
    containers.killAll()
    rmSync(options.socket, { force: true })
    process.exit(0)
  }
  process.stdin.on('end', end).on('error', end).resume()
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) process.on(signal, end)
  await serveRuntime(options.socket, containers, makeCalls(containers))
  process.stdout.write(`${JSON.stringify({ type: 'ready', level: level.name, reason: level.reason, warnings: levelWarnings(level) })}\n`)
}

function makeCalls(containers: Containers): Calls {
  return {
    info: () => describeServer(containers),
    pullImage: ({ image, command }) => containers.pull(image as string, command as string[]),
    ...localVolumeCalls('none'),
    readVolumeFile: ({ volume, path }) => readVolumeFile(volume as string, path as string),
    diskUsage: async (params) => ({
      containers: await Promise.all((params['containers'] as string[]).map((id) => directoryBytes(containers.get(id).directory))),
      directories: await Promise.all((params['directories'] as string[]).map(directoryBytes)),
    }),
    mountMemory: ({ directory, options }) => mountMemory(containers.options.level, directory as string, options as MemoryOptions),
  }
}

function describeServer({ options: { level, directory, groups } }: Containers): RuntimeInfo {
  return {
    name: 'troupe-process',
    version: '1.0.0',
    level: level.name,
    reason: level.reason,
    resizes: groups !== undefined,
    features: featuresOf(level, groups !== undefined),
    ...describeMachine(directory),
  }
}

await main(JSON.parse(process.argv[2] ?? '{}') as ServerOptions)
