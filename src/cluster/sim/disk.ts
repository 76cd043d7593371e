/**
 * An in-memory Disk port with the failure modes of a real disk. A power cut loses all or part of the unsynced bytes, and may zero sectors
 * among the rest. A sync can fail or falsely report success, a bit can flip, and space can run out.
 *
 * A SimDisk is the device. It outlives the actor, and each incarnation mounts it. The pending operations of a dead incarnation never
 * settle, and may or may not take effect. A kill keeps written data, as the page cache would. Only `crash` simulates a power cut.
 */

import { assert } from '../../base/assert.js'
import { joinBytes } from '../../base/bytes.js'
import type { Clock } from '../../base/clock.js'
import { CodedError } from '../../base/errors.js'
import type { Random } from '../../base/random.js'
import type { Disk, DiskFile } from '../../store/disk.js'

/** The active faults, which may be changed at any time. Probabilities apply per call. */
interface DiskFaults {
  /** The probability that a sync succeeds without syncing. */
  syncLies: number
  /** The probability that a sync fails. The unsynced bytes may then be lost. */
  syncFails: number
  /** The total size of all files. An append that exceeds it writes what fits and then fails. */
  capacityBytes: number
  /** Returns the duration of one call in milliseconds. */
  latencyMs: (call: 'read' | 'write' | 'sync') => number
}

export interface SimDisk {
  /** Mounts the device for a new incarnation, and detaches the previous mount. */
  mount(clock: Clock): Disk
  /** Simulates the death of the process but not of the machine: all appended data is kept. */
  detach(): void
  /** Simulates a power cut: unsynced data is lost or torn. */
  crash(): void
  /**
   * Flips one bit of synced data. The file and the offset default to random ones. Returns the position, or undefined if there is no such
   * data.
   */
  flipBit(name?: string, offset?: number): { readonly name: string; readonly offset: number } | undefined
  readonly faults: DiskFaults
  /** Returns the current contents of each file, for tests. */
  contents(): Map<string, Uint8Array>
}

interface File {
  bytes: Uint8Array
  /** The synced length. A power cut may lose the bytes after it. */
  synced: number
}

const sectorBytes = 512

/** Creates an empty device. `random` determines data loss and latencies. */
export function createSimDisk(random: Random): SimDisk {
  const files = new Map<string, File>()
  const faults: DiskFaults = {
    syncLies: 0,
    syncFails: 0,
    capacityBytes: Number.POSITIVE_INFINITY,
    latencyMs: (call) => (call === 'sync' ? 0.1 + random.float() * 0.4 : 0.02 + random.float() * 0.03),
  }
  let mounted: { alive: boolean; pending: Set<() => void> } | undefined

  function detach(): void {
    if (!mounted) return
    const { pending } = mounted
    mounted.alive = false
    mounted = undefined
    // A pending operation may still have taken effect.
    for (const effect of pending) if (random.chance(0.5)) tryEffect(effect)
  }

  return {
    faults,
    mount(clock) {
      detach()
      const mount = { alive: true, pending: new Set<() => void>() }
      mounted = mount
      const perform: Perform = (call, effect) =>
        new Promise((resolve, reject) => {
          const run = (): void => resolve(effect() as never)
          mount.pending.add(run)
          clock.after(faults.latencyMs(call), () => {
            if (!mount.alive) return
            mount.pending.delete(run)
            try {
              run()
            } catch (error) {
              reject(error)
            }
          })
        })
      return createMount({ files, faults, random, perform, open: new Set() })
    },
    detach,
    crash() {
      detach()
      for (const file of files.values()) lose(file, random)
    },
    flipBit(name, offset) {
      const candidates = [...files].filter(([other, file]) => (name === undefined || other === name) && file.synced > (offset ?? 0))
      if (candidates.length === 0) return undefined
      const [chosen, file] = random.pick(candidates)
      const at = offset ?? random.below(file.synced)
      file.bytes = file.bytes.slice()
      file.bytes[at] = (file.bytes[at] as number) ^ (1 << random.below(8))
      return { name: chosen, offset: at }
    },
    contents: () => new Map([...files].map(([name, { bytes }]) => [name, bytes.slice()])),
  }
}

/** Runs an effect after the call's latency. The promise never settles if the incarnation dies first. */
type Perform = <T>(call: 'read' | 'write' | 'sync', effect: () => T) => Promise<T>

/** A replica needs a few files for its log and its snapshots. More are a leak. */
const openFilesMax = 8

interface Mount {
  readonly files: Map<string, File>
  readonly faults: DiskFaults
  readonly random: Random
  readonly perform: Perform
  readonly open: Set<DiskFile>
}

function createMount(mount: Mount): Disk {
  const { files, perform } = mount
  return {
    list: () => perform('read', () => [...files.keys()].sort()),
    read: (name, offset = 0, length = Number.POSITIVE_INFINITY) =>
      perform('read', () => fileOf(files, name).bytes.slice(offset, offset + length)),
    create: (name) =>
      perform('sync', () => {
        const file = { bytes: new Uint8Array(0), synced: 0 }
        files.set(name, file)
        return createFile(file, mount)
      }),
    open: (name) => perform('read', () => createFile(fileOf(files, name), mount)),
    rename: (from, to) =>
      perform('sync', () => {
        const file = fileOf(files, from)
        files.delete(from)
        files.set(to, file)
      }),
    remove: (name) => perform('sync', () => void files.delete(name)),
    close: () => Promise.resolve(),
  }
}

function createFile(file: File, { files, faults, random, perform, open }: Mount): DiskFile {
  assert(open.size < openFilesMax, `a replica keeps fewer than ${openFilesMax} files open`)
  const handle: DiskFile = {
    get size() {
      return file.bytes.length
    },
    append(chunks) {
      // Copy now, because the caller may reuse its buffers after the call.
      const added = joinBytes(chunks)
      return perform('write', () => {
        const used = [...files.values()].reduce((sum, { bytes }) => sum + bytes.length, 0)
        const room = Math.max(0, faults.capacityBytes - used)
        file.bytes = extended(file.bytes, added.subarray(0, room))
        if (added.length > room) throw new CodedError('DiskFull', 'Cannot append: no space is left')
      })
    },
    sync: () =>
      perform('sync', () => {
        if (random.chance(faults.syncLies)) return
        if (random.chance(faults.syncFails)) {
          if (random.chance(0.5)) lose(file, random)
          throw new CodedError('DiskFailed', 'Cannot sync: input/output error')
        }
        file.synced = file.bytes.length
      }),
    truncate: (size) =>
      perform('write', () => {
        file.bytes = file.bytes.slice(0, size)
        file.synced = Math.min(file.synced, size)
      }),
    close: async () => void open.delete(handle),
  }
  open.add(handle)
  return handle
}

/** Applies a power cut to a file: a prefix of the unsynced bytes survives, and some of its sectors may be zeroed. */
function lose(file: File, random: Random): void {
  const unsynced = file.bytes.length - file.synced
  if (unsynced === 0) return
  const kept = file.synced + (random.chance(0.4) ? 0 : random.between(0, unsynced))
  const bytes = file.bytes.slice(0, kept)
  if (random.chance(0.5))
    for (let at = file.synced; at < kept;) {
      const end = Math.min(kept, (Math.floor(at / sectorBytes) + 1) * sectorBytes)
      if (random.chance(0.4)) bytes.fill(0, at, end)
      at = end
    }
  file.bytes = bytes
  // The surviving bytes are durable.
  file.synced = kept
}

function tryEffect(effect: () => void): void {
  try {
    effect()
  } catch {
    // The caller is dead, so the error has no receiver.
  }
}

function fileOf(files: Map<string, File>, name: string): File {
  const file = files.get(name)
  if (!file) throw new CodedError('FileNotFound', `Cannot open "${name}": it does not exist`)
  return file
}

/**
 * Returns `bytes` followed by `added`. The buffer grows by doubling and is shared with `bytes`, so an append takes amortized time
 * proportional to its length. This is safe because every other change to a file works on a copy.
 */
function extended(bytes: Uint8Array, added: Uint8Array): Uint8Array {
  const length = bytes.length + added.length
  let buffer = bytes.buffer
  if (bytes.byteOffset !== 0 || buffer.byteLength < length) {
    buffer = new ArrayBuffer(Math.max(4096, 2 * length))
    new Uint8Array(buffer).set(bytes)
  }
  const all = new Uint8Array(buffer, 0, length)
  all.set(added, bytes.length)
  return all
}
