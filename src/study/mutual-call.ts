/**
 * Two accounts pay each other at the same time. Each handles one request at a time and calls the other from its handler, so they deadlock.
 */
import { sleep } from '../base/clock.js'
import { codeOf } from '../base/errors.js'
import type { Context } from '../kernel/context.js'
import type { Protocol } from '../kernel/protocol.js'
import type { ScenarioContext } from '../sim/scenario-context.js'
import { mustHold } from '../sim/scenarios/scenario.js'
import { actorOf, startActors } from './actors.js'
import { type Checker, createChecker, type Lesson } from './lesson.js'

interface AccountProtocol extends Protocol {
  calls: {
    pay: { params: { readonly to: string; readonly amount: number }; result: Record<string, never> }
    credit: { params: { readonly amount: number }; result: Record<string, never> }
    balance: { params: Record<string, never>; result: { readonly balance: number } }
  }
  casts: Record<never, never>
  streams: Record<never, never>
}

const initial = 100
/** The local processing time of a payment. It exceeds any message latency. */
const paperworkMs = 5
/** The timeout of a payment. */
const timeoutMs = 5_000

export const mutualCall: Lesson = {
  name: 'mutual-call',
  title: 'Deadlock by mutual call',
  bug: { name: 'waits-while-busy', about: 'an account handles no other payment while it waits for the other account' },
  question: 'There is no explicit lock. What does each actor hold, and what is it waiting for?',
  hints: ['run-to received call pay', 'state ann', 'run-to 3s', 'state ann', 'state ben'],
  repair:
    'Do not block your own queue while calling another actor. Finish the local work, release the queue, and handle the response when it arrives. Acquiring resources in a fixed order also prevents deadlock.',
  topology: 'none',
  seed: '1',
  diagram: { actors: ['cluster', 'ann', 'ben'], types: ['call', 'result', 'failure'] },
  async run(sim, { buggy }) {
    const { context } = sim
    const checker = createChecker(sim)
    await startActors(sim, { ann: accountOf(buggy), ben: accountOf(buggy) })
    const over = new AbortController()
    lookForDeadlocks(sim, checker, over.signal)
    const pay = (from: string, to: string, amount: number) =>
      context
        .actor<AccountProtocol>(from)
        .call('pay', { to, amount }, { timeoutMs })
        .then(
          () => undefined,
          (error) => codeOf(error) ?? 'Internal',
        )
    const failures = await Promise.all([pay('ann', 'ben', 30), pay('ben', 'ann', 20)])
    over.abort()
    for (const code of failures)
      if (code !== undefined && checker.violations.length === 0)
        checker.report(
          { invariant: 'PaymentsEnd', objects: ['actor ann', 'actor ben'], message: `a payment failed with ${code}` },
          'cluster',
        )
    if (failures.every((code) => code === undefined)) {
      const balances = await Promise.all(['ann', 'ben'].map((name) => context.actor<AccountProtocol>(name).call('balance', {})))
      if (balances[0]?.balance !== initial - 10 || balances[1]?.balance !== initial + 10)
        checker.report({ invariant: 'MoneyIsKept', objects: ['actor ann', 'actor ben'], message: JSON.stringify(balances) }, 'cluster')
    }
    mustHold(checker.violations)
  },
}

function accountOf(buggy: boolean) {
  return actorOf<AccountProtocol>((context: Context) => {
    let balance = initial
    let busy: Promise<unknown> = Promise.resolve()
    /** Runs work serially. Actors do not do this by themselves: their async handlers interleave. */
    const inTurn = <T>(work: () => Promise<T>): Promise<T> => {
      const done = busy.then(work)
      busy = done.catch(() => {})
      return done
    }
    const credit = (to: string, amount: number) => context.actor<AccountProtocol>(to).call('credit', { amount }, { timeoutMs })
    return {
      calls: {
        async pay({ to, amount }) {
          if (buggy)
            await inTurn(async () => {
              balance -= amount
              await sleep(context.clock, paperworkMs)
              await credit(to, amount)
            })
          else {
            await inTurn(async () => {
              balance -= amount
              await sleep(context.clock, paperworkMs)
            })
            await credit(to, amount)
          }
          return {}
        },
        async credit({ amount }) {
          await inTurn(async () => {
            balance += amount
          })
          return {}
        },
        balance: () => ({ balance }),
      },
    }
  })
}

/** Polls the host's deadlock detector, which finds cycles of calls that have each been pending for a second or more. */
function lookForDeadlocks({ context, insight }: ScenarioContext, checker: Checker, signal: AbortSignal): void {
  context.spawn('deadlocks', async () => {
    while (!signal.aborted && checker.violations.length === 0) {
      const [cycle] = insight.deadlocks()
      if (cycle)
        checker.report(
          {
            invariant: 'NoDeadlock',
            objects: cycle.map(({ caller }) => `actor ${caller}`),
            message: cycle.map(({ caller, callee, method }) => `${caller} waits for ${method} of ${callee}`).join(', '),
          },
          cycle[0]?.caller ?? 'cluster',
        )
      await sleep(context.clock, 50)
    }
  })
}
