/** The specs of disk faults. faulty-disk.ts implements them. */

export type DiskFault = { readonly layer: 'disk' } & DiskFaultKind

type DiskFaultKind =
  /** Synced bytes stay in memory only. They are lost if the replica dies, and written when the fault is healed. */
  | { readonly type: 'lost-fsync' }
  /** An append writes only some of its bytes, then fails. */
  | { readonly type: 'torn-write'; readonly probability: number }
  /** An append flips one bit. */
  | { readonly type: 'bit-flip'; readonly probability: number }
  /** An append goes to the end of another file. */
  | { readonly type: 'misdirected-write'; readonly probability: number }
  /** Appends fail with 'DiskFull'. */
  | { readonly type: 'full' }
  | { readonly type: 'slow'; readonly delayMs: number; readonly jitterMs: number; readonly calls: readonly ('read' | 'write' | 'sync')[] }
