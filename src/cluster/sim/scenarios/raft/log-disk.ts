/** The durable log of a bare Raft node. The store's own is no part of the Raft core's interface, so the simulator may not import it. */
import { type ConfState, type Entry, emptyHardState, type HardState, type Snapshot } from '../../../../store/raft/types.js'

/** What Raft counts for an entry beside its data. */
const entryOverheadBytes = 16

export function createLogDisk(members: ConfState) {
  let hardState = emptyHardState
  let snapshot: Snapshot = { index: 0, term: 0, members, data: new Uint8Array() }
  /** The entry before the first one. */
  let base = { index: 0, term: 0 }
  let log: readonly Entry[] = []
  const term = (index: number): number | undefined => (index === base.index ? base : log[index - base.index - 1])?.term
  return {
    initialState: () => ({ hardState, members: snapshot.members }),
    term,
    firstIndex: (): number => base.index + 1,
    lastIndex: (): number => base.index + log.length,
    snapshot: (): Snapshot | undefined => snapshot,
    entries(low: number, high: number, bytesMax: number): readonly Entry[] {
      let bytes = 0
      const fits = ({ data }: Entry, at: number): boolean => {
        bytes += data.length + entryOverheadBytes
        return at === 0 || bytes <= bytesMax
      }
      return log.slice(low - base.index - 1, high - base.index - 1).filter(fits)
    },
    setHardState(next: HardState): void {
      hardState = next
    },
    append(entries: readonly Entry[]): void {
      const added = entries.filter(({ index }) => index > base.index)
      if (added[0]) log = [...log.slice(0, added[0].index - base.index - 1), ...added]
    },
    applySnapshot(received: Snapshot): void {
      if (received.index <= snapshot.index) return
      snapshot = received
      base = received
      log = []
    },
    createSnapshot(index: number, ofIndex: ConfState, data: Uint8Array): void {
      snapshot = { index, term: term(index) ?? 0, members: ofIndex, data }
    },
    compact(index: number): void {
      if (index <= base.index) return
      base = { index, term: term(index) ?? 0 }
      log = log.filter((entry) => entry.index > index)
    },
  }
}

export type LogDisk = ReturnType<typeof createLogDisk>
