/**
 * The registry of this user's running clusters: one small file for each name, through which other commands find the cluster's process. A
 * file without a live process is left over from a crash or a kill.
 */

import { randomBytes, randomUUID } from 'node:crypto'
import { existsSync, lstatSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { CodedError } from '../../base/errors.js'
import { makeDirectory } from '../../base/machine/make-directory.js'
import { home, stateDir } from '../../base/machine/user-directories.js'
import { troupeVersion } from '../../base/version.js'
import type { ConfigFile } from '../../cluster/config/config-file.js'
import { isHeldBy, isListening } from '../../cluster/threads/drivers/directory-lock.js'
import { isAlive, isSuspended, pidScope, startOf } from '../../cluster/threads/drivers/process-identity.js'
import type { ClusterRuntime, PublishedPort } from '../../library/index.js'
import type { ContainerRecord } from './container-record.js'

export interface Registration {
  readonly name: string
  readonly pid: number
  readonly server: string
  /** Path of its command socket. */
  readonly socket: string
  readonly kubeconfig: string
  readonly dataDir: string
  /** Absent for a joined node. */
  readonly runtime?: ClusterRuntime
  /** Absent for a joined node, and for a cluster in a container. */
  readonly kubernetesVersion?: string
  /** Present if the cluster runs in a container. The process and the paths are then those on this machine. */
  readonly container?: ContainerRecord
  readonly publishedPorts?: readonly PublishedPort[]
  readonly ephemeral: boolean
  /** Milliseconds since the epoch. */
  readonly startedAt: number
}

/** What `troupe up` started a cluster with. It can hold passwords, so it is not part of the Registration, which commands print. */
export type StartOptions = ConfigFile & {
  readonly isCri?: boolean
  readonly containerRuntimeEndpoint?: string | undefined
  /** Of the objects that the files of `manifests` had at the start. */
  readonly manifestsDigest?: string | undefined
}

type StoredRecord = Registration & Identity & { readonly options?: StartOptions; readonly troupeVersion?: string }

export { stateDir }

/** $XDG_DATA_HOME/troupe/NAME, else ~/.local/share/troupe/NAME. */
export function defaultDataDir(name: string): string {
  return join(process.env['XDG_DATA_HOME'] || join(home('XDG_DATA_HOME'), '.local', 'share'), 'troupe', name)
}

/** The log of a cluster that runs in the background. A temporary cluster has no `dataDir`. */
export const detachedLogOf = (name: string, dataDir: string | undefined): string =>
  join(`${resolve(dataDir || defaultDataDir(name))}.log`, 'up.log')

/** A path for a cluster's command socket, short enough for a unix socket whatever the home directory. */
export async function commandSocket(name: string): Promise<string> {
  // All users share the namespace of pipes, so the name must be unpredictable.
  if (process.platform === 'win32') return `\\\\.\\pipe\\troupe-${name}-${randomUUID()}`
  // Containers that share the directory can have the same pid.
  const file = `${name}-${randomBytes(3).toString('hex')}.sock`
  const folder = `troupe-${process.getuid?.()}`
  const parent = Buffer.byteLength(join(tmpdir(), `${folder}-XXXXXX`, file)) <= 103 ? tmpdir() : '/tmp'
  return join(privateFolder(join(parent, folder)), file)
}

/** Creates the folder. Another user may have taken its name, and then the result is a new folder beside it. */
function privateFolder(path: string): string {
  if (!lstatSync(path, { throwIfNoEntry: false })) makeDirectory(path, 0o700)
  const stats = lstatSync(path)
  const isPrivate = stats.isDirectory() && stats.uid === process.getuid?.() && (stats.mode & 0o077) === 0
  return isPrivate ? path : mkdtempSync(`${path}-`)
}

/** The file with only this cluster's credentials. `kubeconfig` may be a user's file, whose current context is another cluster. */
export function ownKubeconfigOf({ dataDir, kubeconfig }: Registration): string {
  const own = join(dataDir, 'kubeconfig')
  return existsSync(own) ? own : kubeconfig
}

/** A cluster of any version must be found, so that it can be stopped. Older ones recorded no `scope`, and the oldest no `processStart`. */
interface Identity {
  readonly pid: number
  readonly processStart?: string
  readonly scope?: string
}

const ownIdentity = (): Required<Identity> => ({ pid: process.pid, processStart: startOf(process.pid), scope: pidScope() })
const isOwn = ({ pid, processStart, scope }: Identity): boolean => isDeepStrictEqual({ pid, processStart, scope }, ownIdentity())

/** Whether its pid, in this PID namespace, can be the recorded process. */
const isHere = ({ pid, processStart = '', scope = pidScope() }: Identity): boolean => scope === pidScope() && isAlive(pid, processStart)

/** A matching start time identifies the process. Without one, or from another PID namespace, check its socket or its lock instead. */
async function isRunning(record: Registration & Identity): Promise<boolean> {
  const { pid, processStart, scope, socket, dataDir } = record
  if (processStart && isHere(record)) return true
  if (processStart && scope === pidScope()) return false
  return (await isListening(socket)) || (scope !== undefined && isHeldBy(dataDir, { pid, scope }))
}

const fileOf = (name: string) => join(stateDir(), `${name}.json`)

function recordOf(name: string): StoredRecord | undefined {
  const record = readRecord<StoredRecord>(fileOf(name))
  return typeof record?.pid === 'number' && typeof record.socket === 'string' ? record : undefined
}

/** Throws 'InvalidOption' if another process has taken the name. */
export async function register(registration: Registration, options?: StartOptions): Promise<void> {
  const { name } = registration
  makeDirectory(stateDir(), 0o700)
  await unregister(name)
  try {
    writeFileSync(fileOf(name), `${JSON.stringify({ ...registration, ...ownIdentity(), options, troupeVersion })}\n`, {
      mode: 0o600,
      flag: 'wx',
    })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
    const cause = recordOf(name) ? 'another cluster has it' : `"${fileOf(name)}" is in the way`
    throw new CodedError('InvalidOption', `Cannot use the name "${name}": ${cause}`)
  }
}

/** Removes the record of this process or of a dead one, or what a crash left of a record. Any other file stays. */
export async function unregister(name: string): Promise<void> {
  if (!existsSync(fileOf(name))) return
  const text = readFileSync(fileOf(name), 'utf8')
  const record = recordOf(name)
  const isTorn = /^(\0*$|\{"name":")/.test(text) && readRecord(fileOf(name)) === undefined
  if (!(record ? isOwn(record) || !(await isRunning(record)) : isTorn)) return
  // Another process may have registered during the check.
  if (recordOf(name)?.socket === record?.socket) rmSync(fileOf(name), { force: true })
}

/** Returns undefined unless the cluster's process is running. */
export async function find(name: string): Promise<Registration | undefined> {
  const record = recordOf(name)
  if (!record || !(await isRunning(record))) return undefined
  const { processStart: _start, scope: _scope, options: _options, troupeVersion: _version, ...registration } = record
  return registration
}

/** Undefined if a command other than `troupe up` started the cluster. */
export const startOptionsOf = (name: string): StartOptions | undefined => recordOf(name)?.options

export interface ClusterProcess {
  /** Absent when the process is in another PID namespace. Only this pid may get a signal. */
  readonly localPid: number | undefined
  /** It works after the process has removed its record, which it does before it stops its cluster. */
  isRunning(): Promise<boolean>
}

/** The process of a cluster that find() has returned. */
export function processOf(registration: Registration): ClusterProcess {
  const record: Registration & Identity = recordOf(registration.name) ?? registration
  if (isHere(record)) return { localPid: record.pid, isRunning: async () => isHere(record) }
  return { localPid: undefined, isRunning: () => isRunning(record) }
}

interface Starting extends Identity {
  readonly processStart: string
  /** Its last progress message. */
  readonly step: string
}

/** The step of a process that has removed its record and is stopping its cluster. */
export const stoppingStep = 'stopping'

const startingFileOf = (name: string) => join(stateDir(), `${name}.starting`)

export function readRecord<T>(path: string): T | undefined {
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as T
  } catch {
    return undefined
  }
}

/** The process that is starting a cluster or node of this name. It is returned only if its start time matches, so it is safe to signal. */
export function findStarting(name: string): Starting | undefined {
  const starting = readRecord<Starting>(startingFileOf(name))
  return starting?.processStart && isHere(starting) ? starting : undefined
}

/** Records the current step of a start, for `troupe status` and `troupe down`. `undefined` removes the record. */
export function noteStarting(name: string, step: string | undefined): void {
  const { pid } = process
  if ((findStarting(name)?.pid ?? pid) !== pid) return
  try {
    if (step === undefined) return rmSync(startingFileOf(name), { force: true })
    makeDirectory(stateDir(), 0o700)
    writeFileSync(startingFileOf(name), JSON.stringify({ ...ownIdentity(), step }), { mode: 0o600 })
  } catch {
    // The start does not depend on it.
  }
}

async function registeredNames(): Promise<string[]> {
  const files = await readdir(stateDir()).catch(() => [] as string[])
  return files.filter((file) => file.endsWith('.json')).map((file) => file.slice(0, -'.json'.length))
}

/** Removes what killed processes left under the names PREFIX.PID, which no later start would replace. */
export async function removeLeftovers(prefix: string): Promise<void> {
  for (const name of await registeredNames()) {
    const record = name.startsWith(`${prefix}.`) ? recordOf(name) : undefined
    if (record && !(await isRunning(record))) for (const path of [fileOf(name), record.socket]) rmSync(path, { force: true })
  }
}

/** This user's running clusters and joined nodes. */
export async function runningClusters(): Promise<Registration[]> {
  const found = await Promise.all((await registeredNames()).map(find))
  return found.flatMap((registration) => registration ?? [])
}

/** Throws 'ClusterMismatch' if another version of Troupe runs the cluster. Commands can only list, stop and delete such a cluster. */
export function requireSameVersion({ name }: Registration): void {
  const record = recordOf(name)
  // Without a record, the cluster has just stopped.
  if (!record || record.troupeVersion === troupeVersion) return
  const theirs = record.troupeVersion ? `Troupe ${record.troupeVersion}` : 'an earlier version of Troupe'
  const stop = `troupe stop${name === 'troupe' ? '' : ` --name ${name}`}`
  throw new CodedError(
    'ClusterMismatch',
    `Cannot use cluster "${name}": it runs on ${theirs}, and this command is ${troupeVersion}. Restart the cluster: run "${stop}", and start it again`,
  )
}

/**
 * Like find() and requireSameVersion(), but throws code 'NotRunning'. The message lists the running clusters, or has the hint `otherwise`
 * if there are none.
 */
export async function registrationOf(name: string, otherwise?: string): Promise<Registration> {
  const registration = await find(name)
  if (registration) requireSameVersion(registration)
  if (registration && processOf(registration).localPid && isSuspended(registration.pid))
    throw new CodedError(
      'NotRunning',
      `Cannot reach cluster "${name}": its process is stopped by a signal (SIGSTOP or Ctrl-Z). Resume it with "kill -CONT ${registration.pid}"`,
    )
  if (registration) return registration
  const others = (await runningClusters()).map((other) => other.name)
  const hint = others.length ? `; running: ${others.join(', ')}` : otherwise ? `; ${otherwise}` : ''
  throw new CodedError('NotRunning', `Cannot find cluster "${name}": it is not running${whyNotRunning(name)}${hint}`)
}

function whyNotRunning(name: string): string {
  const starting = findStarting(name)
  if (starting?.step === stoppingStep) return `. Process ${starting.pid} is stopping it`
  if (starting) return ` yet. Process ${starting.pid} is starting it: ${starting.step}`
  const left = readRecord<Registration>(fileOf(name))
  return left ? `. Its process ${left.pid} was killed or crashed, or the machine restarted` : ''
}
