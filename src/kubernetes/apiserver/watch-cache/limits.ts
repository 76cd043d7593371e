/** Memory bounds of the watch cache. Sizes are bytes of stored JSON. Current objects are bounded by the store's quota. */
const MiB = 1024 * 1024

export const cacheLimits = {
  /** Objects whose decoded form is kept. */
  decodedBytesMax: 24 * MiB,
  /** Replaced and deleted versions kept for watchers, over all resources. */
  historyBytesMax: 64 * MiB,
  /** One batch of watch events, or one chunk of a streamed list. The last object may exceed it. */
  chunkBytes: MiB,
  /** A larger list is streamed instead of being built in memory. */
  wholeListBytesMax: 16 * MiB,
  /** One page of a list that an actor requests with a limit. */
  actorPageBytesMax: 4 * MiB,
  /** Objects processed in one turn of the event loop. */
  turnBytesMax: 16 * MiB,
} as const

/** How much history the watch cache keeps for watchers that resume. */
export interface HistoryLimits {
  /** How far below the current revision the first list is taken. */
  readonly revisionsAtStart: number
  /** The minimum age before events are trimmed. */
  readonly keptMs: number
  /** The interval between age-based trims. */
  readonly trimEveryMs: number
  /** The events of one resource that are kept whatever their age. */
  readonly eventsMin: number
  /** When a resource's log reaches twice this many events, it is trimmed to this many. */
  readonly eventsMax: number
}

/**
 * The age is that of upstream's watch cache. Bookmarks are sent every minute, so a reconnecting watcher is rarely further behind. Old object
 * versions take most of a busy server's memory.
 */
export const defaultHistory: HistoryLimits = {
  revisionsAtStart: 5_000,
  keptMs: 75_000,
  trimEveryMs: 15_000,
  eventsMin: 100,
  eventsMax: 4_096,
}
