/** The files, processes and sockets that a hunt uses. The files in drivers/ supply them. */

import type { ManifestSource } from '../../cluster/config/manifest-source.js'
import type { ApiGateway, GatewayOptions } from '../../cluster/threads/gateway.js'
import type { Unstructured } from '../../cluster/threads/handle/kinds.js'
import type { Started } from '../../cluster/threads/lifecycle.js'
import type { RunningStandIns } from '../../cluster/threads/stand-ins/types.js'
import type { ObjectCounter } from '../../kubernetes/client/object-counter.js'
import type { ClusterView } from './operator/cluster-view.js'

export interface Files {
  readDocument(path: string, ifEmpty?: unknown): Promise<unknown>
  readManifests(source: ManifestSource, signal?: AbortSignal, counter?: ObjectCounter): Promise<Unstructured[]>
  besideFile(file: string, path: string): string
}

interface Invocation {
  readonly argv: readonly string[]
  /** To add to the command's environment. */
  readonly variables: Readonly<Record<string, string>>
}

export interface Launcher {
  openGateway(cluster: Started, options: GatewayOptions): Promise<Gateway>
  /**
   * How to run a user's command that is meant for this kubeconfig. `path` is its PATH, if that is not this process's. Rejects for a kubectl
   * or helm that would not use the kubeconfig.
   */
  guard(command: readonly string[], kubeconfig: string, path?: string): Promise<Invocation>
  /** Reports that a command may have used another cluster, at once and in the result. */
  warn(message: string): void
  startProcess(command: readonly string[], options: ProcessOptions): RunningProcess
  /** Starts faster than startProcess(), for a command that needs no pid. */
  startShortCommand(command: readonly string[], options: ShortCommandOptions): ShortCommand
}

export interface Gateway extends ApiGateway {
  /** Also listens on a new loopback, at the same address. Rejects if the machine does not allow that. */
  openLoopback(simulated?: SimulatedNetwork): Promise<Loopback>
}

export interface SimulatedNetwork {
  readonly view: ClusterView
  readonly standIns: RunningStandIns | undefined
}

/** A network of its own for a command, which can reach only its gateway and the stand-ins. */
export interface Loopback {
  /** The words to put before the command. */
  readonly prefix: readonly string[]
  failedConnections(): FailedConnections
  readonly standIns?: {
    /** Resolves when they answer for the pods that have been observed. */
    sync(): Promise<void>
    /** Whether the command is waiting for a response. */
    isAwaited(): boolean
  }
  close(): void
}

export interface FailedConnections {
  /** TCP connections to a port of the loopback that the machine's own would have accepted. */
  readonly refused: number
  /** DNS queries, and connections to other IPv4 addresses. Those for simulated pods and their Services do not count. */
  readonly unreachable: number
}

export interface ProcessOptions {
  readonly env: Readonly<Record<string, string>>
  onOutput(lines: readonly string[]): void
}

export interface ShortCommandOptions extends Pick<ProcessOptions, 'env'> {
  /** Longer lines are cut. */
  readonly lineLengthMax: number
  onOutput(lines: readonly string[], stream: 'stdout' | 'stderr'): void
}

export type ShortCommand = Pick<RunningProcess, 'exit' | 'kill'>

/** The first process of a container on the oci runtime. */
export interface ContainerProcess extends Omit<RunningProcess, 'exit'> {
  readonly ended: Promise<void>
  /** Whether a TCP socket of its pod listens on the port. */
  isListening(port: number): boolean
}

export interface RunningProcess {
  /** Undefined if the command could not be started. */
  readonly pid: number | undefined
  readonly exit: Promise<{ readonly ok: boolean; readonly message: string }>
  kill(): void
  setSuspended(suspended: boolean): void
  /** Whether it is computing or waiting for a CPU. Always false without Linux's /proc. */
  isRunnable(): boolean
  /** Whether it has waited for a CPU for longer than it has run. Always false without Linux's /proc. */
  isStarved(): boolean
}
