/** Creates the cluster's container, copies the host's files into it and starts it with the tunnel attached. */
import { spawn } from 'node:child_process'
import { networkInterfaces } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { removeContainer, runEngine } from '../local-clusters/container-engine.js'
import type { ContainerRecord } from '../local-clusters/container-record.js'
import type { EngineInfo } from './engine-info.js'
import { inputPath, volumePath } from './protocol.js'
import { type FileSet, sendFiles } from './send-files.js'
import { Tunnel } from './tunnel.js'

export interface Launch extends ContainerRecord {
  readonly info: EngineInfo
  readonly image: string
  /** Its volume has no name, and is removed with it. */
  readonly ephemeral: boolean
  /** What goes into `inputPath`. */
  readonly inputs: FileSet
  /** Further values of --mount. */
  readonly binds?: readonly string[]
  readonly signal: AbortSignal | undefined
}

export interface Container {
  readonly tunnel: Tunnel
  /** Resolves with a description of how it ended. */
  readonly exited: Promise<string>
  /** Closes the tunnel, which makes the agent exit, and waits until the container is gone. */
  remove(): Promise<void>
}

/** In `inputPath`. Node reads it when it starts. */
export const caBundleName = 'ca-bundle.pem'
const exitMsMax = 30_000

/** Podman's remote client before 5.8 refuses an empty list. Podman detaches only if each key in turn arrives in a read of its own. */
const unlikelyDetachKeys = [...'~troupe~never~detaches~from~this'].join(',')

type Interfaces = ReturnType<typeof networkInterfaces>

/** What the container's name for the host must lead to. Podman and the engines in virtual machines have such a name by themselves. */
function hostAddress({ isPodman, hostNetwork }: EngineInfo, interfaces: () => Interfaces): string | undefined {
  if (isPodman || hostNetwork === 'virtual-machine') return undefined
  if (hostNetwork === 'host') return 'host-gateway'
  // Rootless Docker reaches the host at its outside addresses. It has bridges of its own with the addresses of a root daemon's.
  return Object.entries(interfaces())
    .flatMap(([link, addresses = []]) => (/^(docker|br-)/.test(link) ? [] : addresses))
    .find(({ family, internal }) => family === 'IPv4' && !internal)?.address
}

export function createArguments(
  { name, image, ephemeral, info, binds = [] }: Launch,
  interfaces: () => Interfaces = networkInterfaces,
): string[] {
  const host = hostAddress(info, interfaces)
  return [
    ...['create', '--rm', '--interactive', '--name', name, '--hostname', name, '--pull', 'never'],
    // The runtime makes namespaces, mounts, control groups and firewall rules. Podman's default limit is 2,048 processes and threads.
    ...['--privileged', '--cgroupns', 'private', '--pids-limit=-1'],
    ...(info.remapsUsers ? ['--userns=host'] : []),
    // A log would store everything that passes through the tunnel.
    ...['--log-driver', 'none'],
    ...['--mount', `type=volume,${ephemeral ? '' : `src=${name},`}dst=${volumePath}${info.isPodman ? ',suid,dev,exec' : ''}`],
    ...binds.flatMap((bind) => ['--mount', bind]),
    ...['--env', `NODE_EXTRA_CA_CERTS=${inputPath}/${caBundleName}`],
    ...(info.hostNetwork === 'virtual-machine' ? ['--env', 'TROUPE_VIRTUAL_ENGINE=1'] : []),
    ...(host ? ['--add-host', `host.docker.internal:${host}`] : []),
    image,
  ]
}

export async function launchContainer(launch: Launch): Promise<Container> {
  const { engine, name, info, inputs, signal } = launch
  try {
    // Not interrupted, because the engine would finish it after the clean-up.
    await runEngine(engine, createArguments(launch))
    await sendFiles(info, inputs, (source) => ['cp', source, `${name}:${inputPath}`], { signal })
  } catch (error) {
    await removeContainer(engine, name).catch(() => {})
    throw error
  }
  // Podman looks for its detach keys even without a terminal. A session of its own keeps Ctrl-C from reaching the container.
  const detachKeys = info.isPodman ? [`--detach-keys=${info.isRemotePodman ? unlikelyDetachKeys : ''}`] : []
  const args = ['start', '--attach', '--interactive', ...detachKeys, name]
  const child = spawn(engine, args, { stdio: ['pipe', 'pipe', 'inherit'], detached: true, windowsHide: true })
  const exited = new Promise<string>((resolve) => {
    child.once('error', (error) => resolve(error.message))
    child.once('exit', (code, killedBy) => resolve(killedBy ? `${engine} was ended by ${killedBy}` : `exit code ${code}`))
  })
  return {
    tunnel: new Tunnel(child.stdout, child.stdin),
    exited,
    async remove() {
      child.stdin.end()
      await Promise.race([exited, sleep(exitMsMax, undefined, { ref: false })])
      await removeContainer(engine, name)
    },
  }
}
