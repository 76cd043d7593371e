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
