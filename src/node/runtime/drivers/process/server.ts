/**
 * The runtime server: one small process per cluster that owns every container process of all its nodes, as containerd does
 * for a machine. Kubelets come and go over a unix socket and find their containers again.
 *
 * Its life hangs on its standard input: when the cluster's process dies, however that happens, the pipe ends, and everything
 * is killed at once. When this server dies, the kernel kills its children (parent-death signal, process namespaces), and the
 * next server of the same cluster kills by their markers what escaped that.
 *
 * Run as: node server.js '<ServerOptions as JSON>'. Says {"type":"ready"} on its standard output when it listens.
 */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { MemoryOptions, RuntimeInfo } from '../../runtime.js'
import { openControlGroups } from '../cgroups.js'
import { describeMachine } from '../machine.js'
import { type Calls, serveRuntime } from '../serve.js'
import { killMarked } from '../stragglers.js'
import { directoryBytes, readVolumeFile } from '../volume-files.js'
import { Containers } from './containers.js'
import { featuresOf } from './features.js'
import { probeLevel } from './level.js'
import { mountMemory } from './memory.js'
import { writePrograms } from './programs.js'

export interface ServerOptions {
  /** Path of the unix socket, at most 107 bytes. */
  readonly socket: string
  /** For containers' roots and Troupe's programs; emptied at the start. */
  readonly directory: string
  /** Unique to the cluster on this machine; marks its processes. */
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
  process.stdout.write(`${JSON.stringify({ type: 'ready', level: level.name, reason: level.reason })}\n`)
}

function makeCalls(containers: Containers): Calls {
  return {
    info: () => describeServer(containers),
    pullImage: ({ image, command }) => containers.pull(image as string, command as string[]),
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
