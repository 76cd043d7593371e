/** Planted bugs in the store, outside the Raft core. */
import type { MutantTable } from './patch.js'

export const storeMutants = {
  'read-without-barrier': {
    about: 'a linearizable read is served from local state without a read index',
    patches: [{ file: 'src/store/actor.ts', find: 'service.range($params)', replace: 'service.range({ ...$params, serializable: true })' }],
  },
  'past-read-is-newest': {
    about: 'a read at an old revision returns the latest state',
    patches: [{ file: 'src/store/actor.ts', find: 'service.range($params)', replace: '($params = { ...$params, revision: 0 }), $0' }],
  },
  'old-terms-passed-over': {
    about: 'a replica skips entries from earlier terms',
    patches: [
      {
        file: 'src/store/applier.ts',
        find: 'applyEntry($state, entry)',
        replace: 'entry.term < node.status().term ? undefined : $0',
      },
    ],
  },
  'hard-state-forgotten': {
    about: 'the persisted term and vote are not loaded on startup',
    patches: [
      {
        file: 'src/store/durable-log.ts',
        find: 'createMemoryStorage($stored)',
        replace: 'createMemoryStorage({ ...$stored, hardState: { term: 0, vote: 0, commit: 0 } })',
      },
    ],
  },
  'entries-share-a-buffer': {
    about: 'all entries in a received message get the data of the last one',
    patches: [{ file: 'src/store/peer-message.ts', find: '$slabs.keep(entry.data)', replace: '$slabs.keep(message.entries.at(-1).data)' }],
  },
  'applies-before-commit': {
    about: 'entries are applied when they are received, committed or not',
    patches: [
      {
        file: 'src/store/replica.ts',
        find: 'this.$observe(ready.append.entries)',
        replace: '$0, ready.append.entries.forEach((entry) => entry.index === this.#applied.index + 1 && this.#apply(entry))',
      },
      { file: 'src/store/replica.ts', find: 'this.#apply(entry)', replace: 'entry.index > this.#applied.index && $0' },
    ],
  },
  'applied-falls-to-snapshot': {
    about: "taking a snapshot resets the applied index to the snapshot's index",
    patches: [
      { file: 'src/store/log-keeper.ts', find: 'storage.createSnapshot($index, $members, $data)', replace: '(applied.index = $index), $0' },
    ],
  },
  'watch-end-included': {
    about: 'a range watch includes its exclusive end key',
    patches: [
      {
        file: 'src/store/mvcc/watch-hub.ts',
        find: 'orderRange(params)',
        replace: "orderRange({ ...params, end: (params.end ?? params.key) + '\\0' })",
      },
    ],
  },
  'watch-backlog-reversed': {
    about: 'a watch that catches up sends the newest revision first',
    patches: [{ file: 'src/store/mvcc/watch-hub.ts', find: '{ revision: watcher.next - 1, events }', replace: 'events.reverse(), $0' }],
  },
  'watch-starts-early': {
    about: 'a watch starts one revision too early',
    patches: [{ file: 'src/store/mvcc/watch-hub.ts', find: 'params.startRevision || $next', replace: '$0 - 1' }],
  },
  'watch-starts-late': {
    about: 'a watch starts one revision too late',
    patches: [{ file: 'src/store/mvcc/watch-hub.ts', find: 'params.startRevision || $next', replace: '$0 + 1' }],
  },
  'woken-watch-repeats': {
    about: 'an idle watch repeats its last revision when it resumes',
    patches: [
      {
        file: 'src/store/mvcc/watch-hub.ts',
        find: 'await new Promise<void>($wake)',
        replace: '$0, watcher.next > start && watcher.next--',
      },
    ],
  },
  'watch-splits-revisions': {
    about: 'the events of a revision are sent one by one',
    patches: [
      {
        file: 'src/store/mvcc/watch-hub.ts',
        find: 'await stream.send(item)',
        replace: `item.events.length < 2 ? $0 : await (async () => { for (const event of item.events) await stream.send({ ...item, events: [event] }) })()`,
      },
    ],
  },
  'watch-skips-on-catch-up': {
    about: 'a watch that is more than one revision behind skips the first',
    patches: [
      {
        file: 'src/store/mvcc/watch-hub.ts',
        find: 'watcher.next + $bounds.watchScanRevisionsMax',
        replace: 'watcher.next < revision && watcher.next++, $0',
      },
    ],
  },
  'progress-ahead-of-events': {
    about: 'a progress notification reports the next revision',
    patches: [{ file: 'src/store/mvcc/watch-hub.ts', find: '{ revision, events: [] }', replace: '{ revision: revision + 1, events: [] }' }],
  },
  'event-version-one': {
    about: 'every event reports its key as newly created',
    patches: [
      {
        file: 'src/store/mvcc/watch-hub.ts',
        find: 'watcher.previous ? full : event',
        replace: '{ ...$0, item: { ...$0.item, version: $0.item.version && 1 } }',
      },
    ],
  },
  'event-shows-other-value': {
    about: 'an update event carries the old value',
    patches: [
      {
        file: 'src/store/mvcc/watch-hub.ts',
        find: 'watcher.previous ? full : event',
        replace: "full.previous && event.type === 'put' ? { ...$0, item: { ...$0.item, value: full.previous.value } } : $0",
      },
    ],
  },
  'previous-value-missing': {
    about: 'a watch omits previous values that were requested',
    patches: [{ file: 'src/store/mvcc/watch-hub.ts', find: 'watcher.previous ? full : event', replace: 'event' }],
  },
  'compacted-not-told': {
    about: 'a watch from a compacted revision continues instead of failing',
    patches: [
      { file: 'src/store/mvcc/watch-hub.ts', find: '$refuse(keyspace, next)', replace: 'undefined' },
      { file: 'src/store/mvcc/watch-hub.ts', find: '$refuse(keyspace, watcher.next)', replace: 'undefined' },
    ],
  },
  'watch-stays-on-stalled-replica': {
    about: 'a watch stays on a replica that hears the leader but does not keep up with it',
    patches: [
      { file: 'src/store/replica.ts', find: 'this.watches.watchers > 0', replace: 'false' },
      { file: 'src/store/replica-selector.ts', find: '$detector.abandonStreams()', replace: 'undefined' },
    ],
  },
  'life-counted-on-disk': {
    about: 'batch ids contain a count of starts, which repeats if the disk loses writes, so that old entries answer new requests',
    patches: [{ file: 'src/store/replica.ts', find: 'integerId(context.ids)', replace: 'state.starts' }],
  },
  'restarted-replica-trusts-its-disk': {
    about: 'a restarted replica votes without asking the others what its disk may have lost',
    patches: [{ file: 'src/store/replica.ts', find: 'state.starts === 1', replace: 'true' }],
  },
  'versions-shared': {
    about: 'the objects of one transaction share a resourceVersion, so a watch that resumes after the first misses the others',
    patches: [
      { file: 'src/store/mvcc/txn.ts', find: 'keyspace.commitEachKey()', replace: 'undefined' },
      { file: 'src/kubernetes/apiserver/resource/watch.ts', find: 'this.#isSharedVersion()', replace: 'false' },
    ],
  },
  'restore-reuses-revisions': {
    about: 'a restored store uses the revisions after its backup again, so a watch from one of them misses changes',
    patches: [{ file: 'src/store/backup/rewind.ts', find: 'history.skipTo($next)', replace: 'undefined' }],
  },
  'renewal-ignored': {
    about: 'a renewal of a lease is acknowledged, but the lease expires at its old time',
    patches: [{ file: 'src/store/lease/lessor.ts', find: 'expiries.set(id, fresh)', replace: 'undefined' }],
  },
  'stalled-leader-stays': {
    about: 'a leader with a stuck disk or slow round trips does not step down',
    patches: [{ file: 'src/store/replica.ts', find: 'this.#stepDown()', replace: 'undefined' }],
  },
} satisfies MutantTable
