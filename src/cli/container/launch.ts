/** Creates the cluster's container, copies the host's files into it and starts it with the tunnel attached. */
import { spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { copyFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { unreadable } from '../../client/drivers/user-file.js'
import { removeContainer, runEngine } from './engine.js'
import { inputPath, volumePath } from './protocol.js'
import type { ContainerRecord } from './record.js'
import { Tunnel } from './tunnel.js'

export interface Launch extends ContainerRecord {
  readonly image: string
  /** Its volume has no name, and is removed with it. */
  readonly ephemeral: boolean
  /** What goes into `inputPath`, by relative path: the host's path of a file, or its text. */
  readonly inputs: ReadonlyMap<string, string | { readonly text: string }>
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

/** `isPodman` is also true for the `docker` command of the podman-docker package. */
function createArguments({ name, image, ephemeral }: Launch, isPodman: boolean, platform: string): string[] {
  return [
    ...['create', '--rm', '--interactive', '--name', name, '--hostname', name, '--pull', 'never'],
    // The runtime makes namespaces, mounts, control groups and firewall rules. Podman's default limit is 2,048 processes and threads.
    ...['--privileged', '--cgroupns', 'private', '--pids-limit=-1'],
    // A log would store everything that passes through the tunnel.
    ...['--log-driver', 'none'],
    ...['--mount', `type=volume,${ephemeral ? '' : `src=${name},`}dst=${volumePath}${isPodman ? ',suid,dev,exec' : ''}`],
    ...['--env', `NODE_EXTRA_CA_CERTS=${inputPath}/${caBundleName}`],
    // Podman and Docker Desktop have a name for the host by themselves.
    ...(!isPodman && platform === 'linux' ? ['--add-host', 'host.docker.internal:host-gateway'] : []),
    image,
  ]
}

export async function launchContainer(launch: Launch): Promise<Container> {
  const { engine, name, signal } = launch
  const isPodman = engine === 'podman' || /podman/i.test(await runEngine(engine, ['--version'], { signal }))
  try {
    // Not interrupted, because the engine would finish it after the clean-up.
    await runEngine(engine, createArguments(launch, isPodman, process.platform))
    await copyInputs(launch)
  } catch (error) {
    await removeContainer(engine, name).catch(() => {})
    throw error
  }
  // Podman looks for its detach keys even without a terminal. A session of its own keeps Ctrl-C from reaching the container.
  const args = ['start', '--attach', '--interactive', ...(isPodman ? ['--detach-keys='] : []), name]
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

async function copyInputs({ engine, name, inputs, signal }: Launch): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'troupe-inputs-'))
  try {
    for (const [file, source] of inputs) {
      const target = join(directory, file)
      mkdirSync(dirname(target), { recursive: true })
      if (typeof source !== 'string') writeFileSync(target, source.text)
      else await copyFile(source, target).catch((error: unknown) => Promise.reject(unreadable(source, error)))
    }
    // A relative source has no drive letter to be taken for a container's name.
    await runEngine(engine, ['cp', './.', `${name}:${inputPath}`], { cwd: directory, signal })
  } finally {
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
  }
}
