/** The saved states of one cluster. A short run starts from one of them, instead of repeating the workload's earlier changes. */
import type { Checkpoint } from '../../cluster/threads/handle/types.js'
import type { State } from './oracle.js'
import type { Recording } from './recording.js'

/** The state of a run between two changes of the workload. Changes are numbered from 1. */
export interface RunCheckpoint {
  /** The first change that a run makes if it starts here. */
  readonly change: number
  readonly cluster: Checkpoint
  /** The recording of the earlier changes. A reset gives the objects new revisions, so those in its events are not valid. */
  readonly recording: Recording
  /** The states that the run had compared so far, without the state at the checkpoint, which each run checks again. */
  readonly states: readonly State[]
}

/** Each checkpoint holds a copy of the store. */
const checkpointsMax = 50

/**
 * The checkpoints of one job, by their change. The job's Runner owns them, and passes them to its runs:
 *
 * 1. Before each change, a run whose fault has not acted yet calls lacks(). If that is true, it saves the cluster and calls add().
 * 2. Before a short run, the Runner calls before() with the change at which the fault acts, and starts the run from the result.
 */
export class RunCheckpoints {
  readonly #saved = new Map<number, RunCheckpoint>()
  readonly #unusable: ReadonlySet<number>

  /**
   * `unusable` has the changes at which no run may start, because the operator acts differently if it is started there. All jobs share the
   * set, and the Tester adds to it during the hunt.
   */
  constructor(unusable: ReadonlySet<number>) {
    this.#unusable = unusable
  }

  /** Whether a run that is about to make this change should save a checkpoint first. */
  lacks(change: number): boolean {
    // A run that starts at the first change needs only a reset.
    const isUseful = change > 1 && !this.#unusable.has(change)
    const hasRoom = this.#saved.size < checkpointsMax
    return isUseful && hasRoom && !this.#saved.has(change)
  }

  add(checkpoint: RunCheckpoint): void {
    this.#saved.set(checkpoint.change, checkpoint)
  }

  /**
   * Returns the checkpoint from which a run reaches `change` soonest:
   * - the one just before `change`, if it is saved and usable;
   * - otherwise the nearest usable one before an earlier change;
   * - undefined if there is none. The run then starts at the workload's beginning.
   */
  before(change: number): RunCheckpoint | undefined {
    const usable = [...this.#saved.keys()].filter((one) => !this.#unusable.has(one))
    const notLater = usable.filter((one) => one <= change)
    if (notLater.length === 0) return undefined
    return this.#saved.get(Math.max(...notLater))
  }
}
