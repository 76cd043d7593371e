/** Checks MajorityServes (progress.ts) for clients of the store. Some start at each replica. */
import { createStoreClient } from '../../../../store/client.js'
import type { StoreProtocol, WatchItem } from '../../../../store/protocol.js'
import type { ScenarioContext } from '../../scenario-context.js'
import { breakMinority, type Minority } from './minority.js'
import { mustServe, type Round, readUntil } from './progress.js'

export async function storeMustServe(sim: ScenarioContext, minority: Minority): Promise<void> {
  const { context, replicas } = sim
  // Only the leader can respond, whether or not the lease exists.
  const queryLease = () => Promise.any(replicas.map((name) => context.actor<StoreProtocol>(name).call('leaseTimeToLive', { id: 1 })))
  const rounds = await Promise.all(replicas.map((_, i) => prepareRounds(sim, [...replicas.slice(i), ...replicas.slice(0, i)])))
  await breakMinority(sim, minority)
  await Promise.all([...rounds.flat(), { 'a lease query': queryLease }].map((round) => mustServe(sim, minority, round)))
}

/** The writes, the reads and the open watch have separate clients, so that the failover of one cannot rescue another. */
async function prepareRounds({ context }: ScenarioContext, replicas: readonly string[]): Promise<Round[]> {
  const key = `liveness/${replicas[0]}`
  const connect = () => createStoreClient(context, replicas)
  const writer = connect()
  const reader = connect()
  const open = connect().watch({ key })[Symbol.asyncIterator]()
  await open.next()
  let written = 0
  const hasWrite = ({ events }: WatchItem): boolean => events.some(({ item }) => item.modRevision === written)
  const writing: Round = {
    async 'a write'() {
      written = (await writer.txn({ compare: [], success: [{ type: 'put', key, value: new Uint8Array(1) }], failure: [] })).revision
    },
    'an open watch': () => readUntil(open, hasWrite),
    async 'a new watch'() {
      const items = writer.watch({ key, startRevision: written })[Symbol.asyncIterator]()
      await readUntil(items, hasWrite)
      await items.return?.()
    },
  }
  return [writing, { 'a read': () => reader.range({ key }) }]
}
