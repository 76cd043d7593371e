/**
 * Which clusters of this user run, by name: one small file each, so that every other command finds the process that
 * runs it. A file whose process is gone tells only that the process did not shut down.
 */

import { randomUUID } from 'node:crypto'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { homedir, tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { CodedError } from '../base/errors.js'
import { isAlive, isSuspended, startOf } from '../cluster/drivers/process-identity.js'
import type { ClusterRuntime } from '../index.js'

export interface Registration {
  readonly name: string
  readonly pid: number
  readonly server: string
  /** Path of the unix socket that its commands go to. */
  readonly socket: string
  readonly kubeconfig: string
  readonly dataDir: string
  /** Absent when an older version started the cluster. */
  readonly runtime?: ClusterRuntime
  readonly ephemeral: boolean
  /** Milliseconds since the epoch. */
  readonly startedAt: number
}

/** Where registrations lie: $TROUPE_STATE_DIR, else $XDG_STATE_HOME/troupe, else ~/.local/state/troupe. */
function stateDir(): string {
  return process.env['TROUPE_STATE_DIR'] ?? join(process.env['XDG_STATE_HOME'] ?? join(homedir(), '.local', 'state'), 'troupe')
}

/** Where a cluster keeps its data unless it is told: $XDG_DATA_HOME/troupe/NAME, else ~/.local/share/troupe/NAME. */
export function defaultDataDir(name: string): string {
  return join(process.env['XDG_DATA_HOME'] ?? join(homedir(), '.local', 'share'), 'troupe', name)
}

/** A path for a cluster's command socket, short enough for a unix socket whatever the home directory. */
export async function commandSocket(name: string): Promise<string> {
  // All users share the namespace of pipes, so the name must be unpredictable.
  if (process.platform === 'win32') return `\\\\.\\pipe\\troupe-${name}-${randomUUID()}`
  const dir = join(tmpdir(), `troupe-${userInfo().uid}`)
  await mkdir(dir, { recursive: true, mode: 0o700 })
  return join(dir, `${name}-${process.pid}.sock`)
}

const fileOf = (name: string) => join(stateDir(), `${name}.json`)

export async function register(registration: Registration): Promise<void> {
  await mkdir(stateDir(), { recursive: true, mode: 0o700 })
  // After a reboot, the pid may be another process's.
  const processStart = startOf(registration.pid)
  await writeFile(fileOf(registration.name), `${JSON.stringify({ ...registration, processStart })}\n`, { mode: 0o600 })
}

export async function unregister(name: string): Promise<void> {
  await rm(fileOf(name), { force: true })
}

/** The cluster of this name, when its process lives. */
export async function find(name: string): Promise<Registration | undefined> {
  try {
    const text = await readFile(fileOf(name), 'utf8')
    const { processStart = '', ...registration } = JSON.parse(text) as Registration & { processStart?: string }
    process.kill(registration.pid, 0)
    return isAlive(registration.pid, processStart) ? registration : undefined
  } catch {
    // No file, half a file, or no such process: there is no cluster to speak to.
    return undefined
  }
}

interface Starting {
  readonly pid: number
  readonly processStart: string
  /** Its last progress message. */
  readonly step: string
}

const startingFileOf = (name: string) => join(stateDir(), `${name}.starting`)

function readRecord<T>(path: string): T | undefined {
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as T
  } catch {
    return undefined
  }
}

/** The process that is starting a cluster or node of this name. */
export function findStarting(name: string): Starting | undefined {
  const starting = readRecord<Starting>(startingFileOf(name))
  return starting && isAlive(starting.pid, starting.processStart) ? starting : undefined
}

/** Makes a start known to `troupe status` and `troupe down`. `undefined` ends that. */
export function noteStarting(name: string, step: string | undefined): void {
  const { pid } = process
  if ((findStarting(name)?.pid ?? pid) !== pid) return
  try {
    if (step === undefined) return rmSync(startingFileOf(name), { force: true })
    mkdirSync(stateDir(), { recursive: true, mode: 0o700 })
    writeFileSync(startingFileOf(name), JSON.stringify({ pid, processStart: startOf(pid), step }), { mode: 0o600 })
  } catch {
    // The start does not depend on it.
  }
}

/** Names of all clusters of this user that run. */
export async function runningNames(): Promise<string[]> {
  const files = await readdir(stateDir()).catch(() => [] as string[])
  const found = await Promise.all(files.filter((file) => file.endsWith('.json')).map((file) => find(file.slice(0, -'.json'.length))))
  return found.flatMap((registration) => (registration ? [registration.name] : []))
}

/** The cluster of this name. Throws code 'NotRunning', with the names of those that run, or with what else helps when none does. */
export async function registrationOf(name: string, otherwise?: string): Promise<Registration> {
  const registration = await find(name)
  if (registration && isSuspended(registration.pid))
    throw new CodedError(
      'NotRunning',
      `Cannot reach cluster "${name}": its process is stopped by a signal (SIGSTOP or Ctrl-Z). Resume it with "kill -CONT ${registration.pid}"`,
    )
  if (registration) return registration
  const others = await runningNames()
  const hint = others.length ? `; running: ${others.join(', ')}` : otherwise ? `; ${otherwise}` : ''
  throw new CodedError('NotRunning', `Cannot find cluster "${name}": it is not running${whyNotRunning(name)}${hint}`)
}

function whyNotRunning(name: string): string {
  const starting = findStarting(name)
  if (starting) return ` yet. Process ${starting.pid} is starting it: ${starting.step}`
  const left = readRecord<Registration>(fileOf(name))
  return left ? `. Its process ${left.pid} was killed or crashed, or the machine restarted` : ''
}
