/** The states of one cluster before the workload's changes, from which short runs start. */
import type { Checkpoint } from '../../cluster/threads/handle/types.js'
import type { State } from './oracle.js'
import type { Recording } from './recording.js'

export interface RunCheckpoint {
  /** The change that comes next. */
  readonly change: number
  readonly cluster: Checkpoint
  /** Of the earlier changes. A reset gives the objects new revisions, so those in its events are not valid. */
  readonly recording: Recording
  /** Without the state at the checkpoint, which each run checks again. */
  readonly states: readonly State[]
}

/** Each holds a copy of the store. */
const checkpointsMax = 50

export class RunCheckpoints {
  readonly #saved = new Map<number, RunCheckpoint>()
  readonly #unusable: ReadonlySet<number>

  /** `unusable` are the changes before which a restart alters what the operator does. It may grow. */
  constructor(unusable: ReadonlySet<number>) {
    this.#unusable = unusable
  }

  lacks(change: number): boolean {
    return change > 1 && this.#saved.size < checkpointsMax && !this.#saved.has(change) && !this.#unusable.has(change)
  }

  add(checkpoint: RunCheckpoint): void {
    this.#saved.set(checkpoint.change, checkpoint)
  }

  /** The latest one from which a run still makes this change. */
  before(change: number): RunCheckpoint | undefined {
    return this.#saved.get(Math.max(...[...this.#saved.keys()].filter((one) => one <= change && !this.#unusable.has(one))))
  }
}
