/** A pod's pause container, which holds its network, IPC, UTS and PID namespaces, and the pod's /dev/shm. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, copyFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Mount, SandboxConfig } from '../../runtime.js'
import { runTool } from '../mount-points.js'
import { send } from '../processes.js'
import { engineCommand, engineEnvironment, readErrors, readPid, shellWords, stateDirectory } from './engine.js'
import type { Host } from './host.js'
import { idMappings, type PodIds } from './id-ranges.js'
import { fileSystem } from './mounts.js'
import { exposeRunDirectory, seenFromPod } from './pod-users.js'
import type { EngineName } from './probe.js'
import { type OciNamespace, ociVersion } from './spec.js'

export interface Pause {
  readonly pid: number
  /** In memory. It is removed by stop(). */
  readonly directory: string
  /** The namespaces that all containers of the pod join. */
  readonly namespaces: readonly OciNamespace[]
  /** The files that all containers of the pod share. */
  readonly mounts: readonly Mount[]
  readonly exited: Promise<unknown>
  stop(): Promise<void>
}

export interface PauseRequest {
  readonly id: string
  readonly engine: EngineName
  readonly config: SandboxConfig
  /** The node's network namespace, for a hostNetwork pod. */
  readonly network: string | undefined
  /** Present for a pod with its own user namespace. */
  readonly ids?: PodIds | undefined
}

function pauseSpec(server: Host, { config, network, ids }: PauseRequest): object {
  const host = ids ? seenFromPod(server) : server
  const id = Math.min(host.uidCount, host.gidCount) > 65_535 ? 65_535 : 0
  // As under containerd 2, any user in a pod may bind low ports and ping. The kernel needs the gid range to be ascending on the host too.
  const pingGroups = host.rootless ? `${ids || host.gidCount === 1 ? 0 : 1} ${host.gidCount - 1}` : '0 2147483647'
  const defaults = { 'net.ipv4.ip_unprivileged_port_start': '0', 'net.ipv4.ping_group_range': pingGroups }
  const created = ['mount', 'pid', 'uts', ...(config.namespaces?.ipc === 'node' ? [] : ['ipc']), ...(ids ? ['user'] : [])]
  return {
    ociVersion,
    root: { path: join(host.runDirectory, 'pause'), readonly: true },
    hostname: config.hostname,
    process: { args: ['/pause'], env: ['HOME=/'], cwd: '/', user: { uid: id, gid: id }, capabilities: {}, noNewPrivileges: true },
    mounts: [fileSystem('proc', '/proc', 'nosuid', 'noexec', 'nodev'), fileSystem('tmpfs', '/dev', 'nosuid', 'mode=755', 'size=4k')],
    linux: {
      namespaces: [...created.map((type) => ({ type })), { type: 'network', path: network }],
      ...idMappings(ids),
      sysctl: { ...(network ? {} : defaults), ...config.sysctls },
      // With shareProcessNamespace, containers can reach these through /proc/1/root.
      readonlyPaths: ['/proc', '/dev'],
    },
  }
}

function copyForPod(file: string, bundle: string, { uid, gid }: PodIds): string {
  const copy = join(bundle, `own-${basename(file)}`)
  copyFileSync(file, copy)
  chownSync(copy, uid, gid)
  return copy
}

export async function startPause(host: Host, request: PauseRequest): Promise<Pause> {
  const { id, engine, config, ids } = request
  const bundle = join(host.runDirectory, 'pods', id)
  const shm = join(bundle, 'shm')
  const hostname = join(bundle, 'hostname')
  mkdirSync(shm, { recursive: true })
  writeFileSync(hostname, `${config.hostname}\n`)
  const own = (file: string | undefined) => (ids && file ? copyForPod(file, bundle, ids) : file)
  const files = {
    '/dev/shm': config.sharedMemory ?? shm,
    '/etc/hostname': own(hostname),
    '/etc/hosts': own(config.hostsFile),
    '/etc/resolv.conf': own(config.resolvConfFile),
  }
  writeFileSync(join(bundle, 'config.json'), JSON.stringify(pauseSpec(host, request)))
  const cleanUp = async () => {
    await runTool('umount', '-ncl', shm).catch(() => {})
    for (const path of [bundle, join(stateDirectory(host, engine), id)]) rmSync(path, { recursive: true, force: true })
  }
  const run = [...engineCommand(host, engine, 'run', bundle), '--detach', '--no-new-keyring', id]
  const exposed = ids && [...exposeRunDirectory(host), shellWords(['cd', bundle]), `exec ${shellWords(run)}`].join('\n')
  const start = exposed ? ['unshare', '-m', '--propagation', 'unchanged', '/bin/sh', '-ec', exposed] : run
  const owner = ids ? `,uid=${ids.uid},gid=${ids.gid}` : ''
  const script = `mount -n -t tmpfs -o nosuid,nodev,noexec,size=65536k${owner} shm shm\nexec ${shellWords(start)}`
  const child = spawn('/bin/sh', ['-ec', script], { cwd: bundle, env: engineEnvironment, stdio: ['ignore', 'ignore', 'pipe'] })
  // The detached process inherits this stream, so the stream ends when the process dies.
  const exited = child.stderr.toArray().catch(() => [])
  const [code] = await once(child, 'exit')
  const pid = readPid(bundle)
  if (code !== 0 || pid === undefined) {
    const cause = readErrors(bundle) || (await exited).join('').trim()
    await cleanUp()
    throw new Error(`cannot start the pause container: ${cause}`)
  }
  return {
    pid,
    directory: bundle,
    namespaces: ([...(ids ? (['user'] as const) : []), 'network', 'ipc', 'uts'] as const).map((type) => ({
      type,
      path: `/proc/${pid}/ns/${type === 'network' ? 'net' : type}`,
    })),
    mounts: Object.entries(files).flatMap(([containerPath, hostPath]) => (hostPath ? [{ hostPath, containerPath, readOnly: false }] : [])),
    exited,
    async stop() {
      if (!child.stderr.closed) send(pid, 'SIGKILL')
      await cleanUp()
    },
  }
}
