/**
 * Two workers coordinate through a real Lease. The holder is paused, as by a garbage collection or a suspended VM, and resumes without
 * knowing that its lease has expired (Kleppmann, "How to do distributed locking", 2016).
 */
import type { Lease } from '../api/types/coordination-v1.js'
import type { ConfigMap } from '../api/types/core-v1.js'
import { sleep } from '../base/clock.js'
import type { Client } from '../client/client.js'
import { configMaps, leases } from '../client/resources.js'
import { isConflict, isNotFound } from '../client/status-error.js'
import { formatMicroTime, parseTime } from '../client/time.js'
import type { Context } from '../kernel/context.js'
import type { Protocol } from '../kernel/protocol.js'
import { mustHold } from '../sim/scenarios/scenario.js'
import { actorOf, clientOf, startActors } from './actors.js'
import { createChecker, type Lesson } from './lesson.js'

interface WorkerProtocol extends Protocol {
  calls: {
    /** Acquires the lease, waits for `thinkMs` and writes the ledger. `written` is false if the write was fenced off. */
    work: { params: { readonly thinkMs: number }; result: { readonly written: boolean } }
  }
  casts: Record<never, never>
  streams: Record<never, never>
}

const namespace = 'default'
const leaseSeconds = 2
const pollMs = 100

export const leaseAndPause: Lesson = {
  name: 'lease-and-pause',
  title: 'Leases and process pauses',
  bug: {
    name: 'writes-without-token',
    about: 'a worker writes without a fencing token, even though its lease may have expired',
  },
  question: 'Why is it not enough for the worker to check its lease again just before writing?',
  hints: ['run-to fault', 'run-to over: pause', 'list', 'run-to violation'],
  repair:
    'Use a fencing token: each holder gets an increasing number (here leaseTransitions), the ledger stores the highest one, and writes with a lower one are rejected. Sending the resourceVersion makes the check and the write atomic.',
  topology: 'api',
  seed: '1',
  diagram: {
    actors: ['cluster', 'slow', 'quick', 'apiserver'],
    types: ['call', 'result', 'failure'],
    methods: ['request', 'work'],
    without: /^GET|namespaces\/default\/leases/,
  },
  async run(sim, { buggy }) {
    const { context, client, faultTarget } = sim
    const checker = createChecker(sim)
    await client.create(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'ledger', namespace }, data: { token: '0' } })
    await startActors(sim, { slow: workerOf(buggy), quick: workerOf(buggy) })
    const slow = context.actor<WorkerProtocol>('slow').call('work', { thinkMs: 300 })
    await sim.until('slow holds the lease', async () => (await client.get(leases, 'turn', { namespace })).spec?.holderIdentity === 'slow')
    await faultTarget.faults.fault('slow', { id: 'pause', layer: 'actor', type: 'pause' })
    const { written } = await context.actor<WorkerProtocol>('quick').call('work', { thinkMs: 10 })
    const after = await client.get(configMaps, 'ledger', { namespace })
    await faultTarget.faults.heal('slow', 'pause')
    await slow
    const last = await client.get(configMaps, 'ledger', { namespace })
    if (!written || last.data?.['by'] !== after.data?.['by'])
      checker.report(
        {
          invariant: 'OneHolderWrites',
          objects: ['ConfigMap default/ledger'],
          message: `${last.data?.['by']} wrote with token ${last.data?.['token']} after ${after.data?.['by']} wrote with token ${after.data?.['token']}`,
          ...(last.metadata.resourceVersion ? { resourceVersion: last.metadata.resourceVersion } : {}),
        },
        'slow',
      )
    mustHold(checker.violations)
  },
}

function workerOf(buggy: boolean) {
  return actorOf<WorkerProtocol>((context) => {
    const client = clientOf(context)
    return {
      calls: {
        async work({ thinkMs }) {
          const token = await takeLease(context, client)
          await sleep(context.clock, thinkMs)
          return { written: await write(client, { by: context.self.name, token, fenced: !buggy }) }
        },
      },
    }
  })
}

/** Waits until the lease is free or expired, and acquires it. Returns the new leaseTransitions, which is the fencing token. */
async function takeLease({ self, clock }: Context, client: Client): Promise<number> {
  for (;;) {
    const now = clock.now()
    const spec = { holderIdentity: self.name, leaseDurationSeconds: leaseSeconds, renewTime: formatMicroTime(now) }
    try {
      const lease = await client.get(leases, 'turn', { namespace })
      const renewed = parseTime(lease.spec?.renewTime) ?? 0
      if (now > renewed + leaseSeconds * 1_000) {
        const leaseTransitions = (lease.spec?.leaseTransitions ?? 0) + 1
        await client.update<Lease>(leases, { ...lease, spec: { ...spec, leaseTransitions } }, { namespace })
        return leaseTransitions
      }
    } catch (error) {
      if (isNotFound(error)) {
        await client.create<Lease>(leases, {
          apiVersion: 'coordination.k8s.io/v1',
          kind: 'Lease',
          metadata: { name: 'turn', namespace },
          spec: { ...spec, leaseTransitions: 1 },
        })
        return 1
      }
      if (!isConflict(error)) throw error
    }
    await sleep(clock, pollMs)
  }
}

interface Entry {
  readonly by: string
  readonly token: number
  /** Whether to reject a token that is lower than the ledger's. */
  readonly fenced: boolean
}

/** Writes the ledger. Returns false if the write is fenced off by a higher token. */
async function write(client: Client, { by, token, fenced }: Entry): Promise<boolean> {
  for (;;) {
    const ledger: ConfigMap = await client.get(configMaps, 'ledger', { namespace })
    if (fenced && Number(ledger.data?.['token']) > token) return false
    try {
      await client.update(configMaps, { ...ledger, data: { by, token: String(token) } }, { namespace })
      return true
    } catch (error) {
      if (!isConflict(error)) throw error
    }
  }
}
