/** The runtime server's I/O and clock faults. README.md has the design. */
import type { ContainerEffect } from '../../../../../../base/container-effects.js'
import type { TracedFault } from './messages.js'
import { isInContainer, kindOf, resolvePath } from './procfs.js'
import { type Outcome, TracedContainer } from './traced-container.js'
import { TracerProcess } from './tracer-process.js'

export interface RunningContainer {
  readonly pid: number
  /** Whether its seccomp profile kills a process for an unknown system call, which a skipped call is. */
  killsOnUnknownCall(): boolean
}

interface Scope {
  readonly meter: Outcome & { addSource(collect: () => Promise<void>): void }
  readonly pod: { readonly config: { readonly uid: string } }
  defer(undo: () => unknown): void
}

export class ContainerFaults {
  readonly #find: (podUid: string, name: string) => RunningContainer | undefined
  /** By `podUid/name`. */
  readonly #containers = new Map<string, TracedContainer>()
  readonly #supported = new Map<ContainerEffect['type'], Promise<void>>()
  #ids = 0

  constructor(find: (podUid: string, name: string) => RunningContainer | undefined) {
    this.#find = find
  }

  /** Rejects with the cause if this machine cannot apply such an effect. Only a success is remembered. */
  check({ type }: ContainerEffect): Promise<void> {
    const known = this.#supported.get(type)
    if (known) return known
    const tracer = new TracerProcess()
    const trial = tracer.request({ type: 'check', kind: type }).finally(() => tracer.stop())
    this.#supported.set(type, trial)
    trial.catch(() => this.#supported.delete(type))
    return trial
  }

  /** Resolves when the effect is in force in the running containers. It lasts until the scope is closed. */
  async apply(scope: Scope, effect: ContainerEffect): Promise<void> {
    await this.check(effect)
    const { uid } = scope.pod.config
    for (const name of new Set(effect.containerNames)) {
      const key = `${uid}/${name}`
      const fault = faultFor(++this.#ids, effect, name, this.#find(uid, name))
      const container = this.#containers.get(key) ?? new TracedContainer(() => this.#find(uid, name)?.pid)
      this.#containers.set(key, container)
      scope.defer(() => container.remove(fault).finally(() => container.hasFaults || this.#containers.delete(key)))
      scope.meter.addSource(() => container.count())
      await container.add(fault, scope.meter)
    }
  }

  /** Starts a container, or a command in one, so that its faults apply from the first instruction. */
  async launch<T>(podUid: string, name: string, start: (beforeEngine?: (pid: number) => Promise<void>) => Promise<T>): Promise<T> {
    const current = () => this.#containers.get(`${podUid}/${name}`)
    let follower: TracerProcess | undefined
    const follow = async (pid: number): Promise<void> => {
      follower = await current()?.follow(pid)
    }
    const started = await start(current() && follow)
    await current()?.adopt(follower)
    return started
  }
}

function faultFor(id: number, effect: ContainerEffect, name: string, running: RunningContainer | undefined): TracedFault {
  if (effect.type === 'clock') return { ...effect, id }
  if (!running) return { ...effect, id, directory: effect.volumePath }
  const directory = resolvePath(running.pid, effect.volumePath, true)
  if (kindOf(running.pid, directory) !== 'directory' && isInContainer(running.pid))
    throw new Error(`volumePath "${effect.volumePath}" is not a directory in container "${name}"`)
  if (effect.errno && running.killsOnUnknownCall())
    throw new Error(`the seccomp profile of container "${name}" would kill a process whose system call is made to fail`)
  return { ...effect, id, directory }
}
