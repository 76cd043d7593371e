/** A client of the store's leases. A key must not disappear before its lease expires, and must disappear once the renewals stop. */
import { sleep } from '../../../../base/clock.js'
import type { StoreProtocol } from '../../../../store/protocol.js'
import type { CommitLogInvariant } from './invariants.js'
import type { Run } from './run.js'

const invariant: CommitLogInvariant = 'LeaseLastsItsTtl'
const ttl = 2
/** Faults may run a replica's clock 10 % fast. */
const clockRateMax = 1.1
const leasesCount = 10

/** Starts the holders of several leases. Returns a function that checks them after recovery. */
export function holdLeases(run: Run, forMs: number): () => Promise<unknown> {
  const checks = Array.from({ length: leasesCount }, (_, i) => holdLease(run, `leased/${i}`, forMs))
  return () => Promise.all(checks.map((check) => check()))
}

/**
 * Grants a lease with one key, and renews it for a random time. That can outlast the `forMs` of the faults, during which each new leader
 * extends the lease anyway. Returns a function that checks the outcome after recovery.
 */
function holdLease({ sim, log, shape, fail }: Run, key: string, forMs: number): () => Promise<void> {
  const { context, replicas } = sim
  const { clock } = context
  const random = context.random.fork(key)
  const anyReplica = () => context.actor<StoreProtocol>(random.pick(replicas))
  const options = { timeoutMs: 500 }
  /** When the last grant or renewal that succeeded was sent. */
  let renewedMs = clock.monotonic()
  const hold = async (untilMs: number): Promise<void> => {
    const { id } = await anyReplica().call('leaseGrant', { id: 0, ttl }, options)
    await anyReplica().call(
      'txn',
      { compare: [], success: [{ type: 'put', key, value: new Uint8Array(1), lease: id }], failure: [] },
      options,
    )
    while (clock.monotonic() < untilMs) {
      await sleep(clock, random.between(100, 1_900))
      const sentMs = clock.monotonic()
      const renewed = await anyReplica()
        .call('leaseKeepAlive', { id }, options)
        .catch(() => undefined)
      if (renewed && renewed.ttl > 0) renewedMs = sentMs
    }
  }
  // If a fault makes the grant or the put fail, there may be no key to check.
  const holding = hold(clock.monotonic() + random.below(1.2 * forMs)).catch(() => {})
  const lastChange = () => log.keys.findLast(({ item }) => item.key === key)
  return async () => {
    await holding
    await sim.until('the lease has expired', async () => lastChange()?.type !== 'put')
    const livedMs = Math.round((lastChange()?.timeMs ?? Number.POSITIVE_INFINITY) - renewedMs)
    if (livedMs * clockRateMax < 1000 * ttl && !shape.types.includes('clock-jump'))
      fail({
        invariant,
        objects: [`key ${key}`],
        message: `was deleted ${livedMs} ms after its lease of ${ttl} s was renewed`,
      })
  }
}
