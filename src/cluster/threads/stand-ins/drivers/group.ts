/** The stand-ins of one cluster, or of all clusters of a hunt. Their servers run until the last cluster leaves. */
import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { CodedError } from '../../../../base/errors.js'
import { readDocument, unreadable } from '../../../../kubernetes/client/drivers/user-file.js'
import { hasFreshServer, type StandIn, type StandInsConfig } from '../../../../kubernetes/node/stand-ins/config.js'
import { readFailure, recordFailure, wasUsed } from '../../../../kubernetes/node/stand-ins/drivers/record.js'
import { parseStandIns, portReference } from '../../../../kubernetes/node/stand-ins/parse.js'
import { probePort } from '../../drivers/port.js'
import type { RunningStandIns } from '../types.js'
import { isListening, ServerCommand } from './server.js'

const groups = new WeakMap<object, Group>()
const invalid = (problem: string): CodedError => new CodedError('InvalidOption', `Cannot start a cluster: ${problem}`)

/**
 * Starts the stand-ins of a list or a file, and resolves with undefined if there are none. Clusters with the same `owner` share their
 * servers. Throws 'InvalidOption', 'FileUnusable' or 'StandInFailed'.
 */
export async function startStandIns(
  source: string | readonly StandIn[],
  runtime: string,
  owner: object,
  signal: AbortSignal,
): Promise<RunningStandIns | undefined> {
  const isFile = typeof source === 'string'
  const list = isFile ? parseStandIns(await readDocument(source), (problem) => unreadable(source, problem)) : parseStandIns(source, invalid)
  if (list.length === 0) return undefined
  if (runtime !== 'sim') throw invalid(`standIns needs the runtime sim, and this cluster has ${runtime}`)
  if (process.platform === 'win32' && list.some(({ command }) => command))
    throw invalid("a stand-in's command needs process groups, which Windows lacks")
  const known = groups.get(owner)
  const group = known?.members ? known : new Group(list, resolve(isFile ? dirname(source) : '.'))
  groups.set(owner, group)
  return group.join(signal)
}

/** The clusters that share stand-ins. Uses and failures are recorded as files in a temporary folder, which every thread can reach. */
class Group {
  /** The number of clusters that have joined and not yet left. */
  members = 0
  readonly #list: readonly StandIn[]
  readonly #place: Omit<StandInsConfig, 'list'>
  readonly #shared: ServerCommand[] = []
  readonly #sharedPorts = new Map<StandIn, Promise<number>>()
  /** The recorded uses and failure, saved when the last cluster leaves and the folder is deleted. */
  #final: { readonly unused: string[]; readonly failure: CodedError | undefined } | undefined

  constructor(list: readonly StandIn[], cwd: string) {
    this.#list = list
    this.#place = { cwd, directory: mkdtempSync(join(tmpdir(), 'stand-ins-')) }
  }

  /** Adds a cluster. It starts the shared servers unless they are running, and this cluster's own copy of each `fresh` one. */
  async join(signal: AbortSignal): Promise<RunningStandIns> {
    this.members++
    const own: ServerCommand[] = []
    const ports = new Map<string, number>()
    try {
      for (const one of this.#list) {
        const port = await this.#portOf(one, own, signal)
        if (port) ports.set(one.name, port)
        this.#check()
      }
    } catch (error) {
      await this.#leave(own)
      throw error
    }
    // Resets run one after another, and close() waits for the last.
    let restarted: Promise<unknown> = Promise.resolve()
    const restart = (): Promise<unknown> => Promise.all(own.map((server) => server.restart(signal)))
    return {
      config: { ...this.#place, list: this.#list.map((one) => withPorts(one, ports)) },
      unused: () => this.#unused(),
      failure: () => this.#failure(),
      check: () => this.#check(),
      reset: () => (restarted = restarted.then(restart, restart)),
      close: () => Promise.allSettled([restarted]).then(() => this.#leave(own)),
    }
  }

  /** Returns the host port of a stand-in's server, if it has one, and starts the server if necessary. */
  async #portOf(standIn: StandIn, own: ServerCommand[], signal: AbortSignal): Promise<number | undefined> {
    const { ports, command, hostPort } = standIn
    if (hostPort && !(await isListening(hostPort))) recordFailure(this.#place.directory, standIn, `has no server on 127.0.0.1:${hostPort}`)
    if (!ports || !command) return hostPort
    if (hasFreshServer(standIn)) return this.#start(standIn, own, signal)
    if (!this.#sharedPorts.has(standIn)) this.#sharedPorts.set(standIn, this.#start(standIn, this.#shared, signal))
    return this.#sharedPorts.get(standIn)
  }

  async #start(standIn: StandIn, started: ServerCommand[], signal: AbortSignal): Promise<number> {
    // A reserved port would need SO_REUSEADDR, which a small script may not set.
    const server = new ServerCommand(standIn, await probePort('127.0.0.1', 0, { reserves: false }), this.#place)
    started.push(server)
    await server.restart(signal)
    return server.port
  }

  #unused(): string[] {
    return this.#final?.unused ?? this.#list.filter((one) => !wasUsed(this.#place.directory, one)).map(({ name }) => name)
  }

  #failure(): CodedError | undefined {
    return this.#final ? this.#final.failure : readFailure(this.#place.directory)
  }

  #check(): void {
    const failure = this.#failure()
    if (failure) throw failure
  }

  async #leave(own: readonly ServerCommand[]): Promise<void> {
    await Promise.all(own.map((server) => server.stop()))
    if (--this.members > 0) return
    this.#final = { unused: this.#unused(), failure: this.#failure() }
    await Promise.all(this.#shared.map((server) => server.stop()))
    await rm(this.#place.directory, { recursive: true, force: true, maxRetries: 3 })
  }
}

/** Fills in a stand-in's own host port, and the references to other stand-ins' ports in its command. */
function withPorts(standIn: StandIn, ports: ReadonlyMap<string, number>): StandIn {
  const hostPort = ports.get(standIn.name)
  const command = standIn.command?.map((word) => word.replace(portReference, (_, name) => String(ports.get(name))))
  return { ...standIn, ...(hostPort && { hostPort }), ...(command && { command }) }
}
