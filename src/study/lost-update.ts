/** Two tellers deposit into one account. An unconditional read-modify-write overwrites the other teller's concurrent deposit. */
import type { ConfigMap } from '../api/types/core-v1.js'
import { configMaps } from '../client/resources.js'
import { isConflict } from '../client/status-error.js'
import type { Protocol } from '../kernel/protocol.js'
import type { ScenarioContext } from '../sim/scenario-context.js'
import { mustHold } from '../sim/scenarios/scenario.js'
import { actorOf, clientOf, startActors } from './actors.js'
import { type Checker, createChecker, type Lesson } from './lesson.js'

interface TellerProtocol extends Protocol {
  calls: { deposit: { params: { readonly amount: number }; result: Record<string, never> } }
  casts: Record<never, never>
  streams: Record<never, never>
}

const namespace = 'default'
const name = 'account'
const deposits: Readonly<Record<string, number>> = { ann: 10, ben: 5 }

export const lostUpdate: Lesson = {
  name: 'lost-update',
  title: 'The lost update',
  bug: { name: 'writes-without-version', about: 'a teller updates the account without the resourceVersion that it read' },
  question: 'Both deposits succeed. Which message would have prevented the loss if it had arrived earlier?',
  hints: ['run-to PUT /api/v1', 'object ConfigMap account', 'run-to violation'],
  repair:
    'Send the resourceVersion that was read. The API server rejects a stale update with 409 Conflict, and the client reads again and retries. If the change does not depend on the old value, use a patch.',
  topology: 'api',
  seed: '1',
  diagram: { actors: ['ann', 'ben', 'apiserver'], types: ['call', 'result'], methods: ['request', 'deposit'] },
  async run(sim, { buggy }) {
    await sim.client.create(configMaps, account(0, 'nobody'))
    await startActors(sim, Object.fromEntries(Object.keys(deposits).map((teller) => [teller, tellerOf(buggy)])))
    const checker = createChecker(sim)
    const over = new AbortController()
    audit(sim, checker, over.signal)
    const { context } = sim
    await Promise.all(Object.entries(deposits).map(([teller, amount]) => context.actor<TellerProtocol>(teller).call('deposit', { amount })))
    const expected = Object.values(deposits).reduce((sum, amount) => sum + amount, 0)
    const { data } = await sim.client.get(configMaps, name, { namespace })
    await sim.until(
      'the auditor has seen the last write',
      async () => checker.violations.length > 0 || Number(data?.['balance']) === expected,
    )
    over.abort()
    mustHold(checker.violations)
  },
}

function account(balance: number, by: string): ConfigMap {
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace }, data: { balance: String(balance), by } }
}

function tellerOf(buggy: boolean) {
  return actorOf<TellerProtocol>((context) => {
    const client = clientOf(context)
    const deposit = async (amount: number): Promise<void> => {
      const read = await client.get(configMaps, name, { namespace })
      const written = { ...read, data: { balance: String(Number(read.data?.['balance']) + amount), by: context.self.name } }
      if (buggy) delete written.metadata.resourceVersion
      try {
        await client.update(configMaps, written, { namespace })
      } catch (error) {
        if (!isConflict(error)) throw error
        await deposit(amount)
      }
    }
    return {
      calls: {
        async deposit({ amount }) {
          await deposit(amount)
          return {}
        },
      },
    }
  })
}

/** Watches the account, and checks that each version adds its teller's deposit to the previous balance. */
function audit({ client, context }: ScenarioContext, checker: Checker, signal: AbortSignal): void {
  context.spawn('auditor', async () => {
    let before: number | undefined
    for await (const { object } of await client.watch(configMaps, { namespace, fieldSelector: `metadata.name=${name}`, signal })) {
      const balance = Number(object.data?.['balance'])
      const by = object.data?.['by'] ?? ''
      const amount = deposits[by] ?? 0
      if (before !== undefined && balance !== before + amount)
        checker.report(
          {
            invariant: 'NoLostUpdate',
            objects: [`ConfigMap ${namespace}/${name}`],
            message: `the balance was ${before} and ${by} added ${amount}, but it is now ${balance}`,
            ...(object.metadata.resourceVersion ? { resourceVersion: object.metadata.resourceVersion } : {}),
          },
          by,
        )
      before = balance
    }
  })
}
