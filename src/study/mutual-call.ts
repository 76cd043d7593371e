/** Two accounts pay each other at the same time; each handles one thing at a time, and waits for the other within it. */
import { sleep } from '../base/clock.js'
import { codeOf } from '../base/errors.js'
import type { Context } from '../kernel/context.js'
import type { Protocol } from '../kernel/protocol.js'
import { mustHold } from '../sim/scenarios/scenario.js'
import type { Stagehand } from '../sim/stagehand.js'
import { actorOf, enter } from './actors.js'
import { createJudge, type Judge, type Lesson } from './lesson.js'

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
/** What a payment takes by itself: longer than any message travels. */
const paperworkMs = 5
/** What a payment may take. */
const timeoutMs = 5_000

export const mutualCall: Lesson = {
  name: 'mutual-call',
  title: 'Deadlock by mutual call',
  bug: { name: 'waits-while-busy', about: 'an account handles no other payment while it waits for the other account' },
  question: 'There is no explicit lock. What does each actor hold, and what is it waiting for?',
  hints: ['run-to received call pay', 'state ann', 'run-to 3s', 'state ann', 'state ben'],
  repair:
    'Do not block your own queue while calling another actor. Finish the local work, release the queue, and handle the response when it arrives. Acquiring resources in a fixed order also prevents deadlock.',
  cast: 'none',
  seed: '1',
  diagram: { actors: ['cluster', 'ann', 'ben'], types: ['call', 'result', 'failure'] },
  async play(hand, { buggy }) {
    const { context } = hand
    const judge = createJudge(hand)
    await enter(hand, { ann: accountOf(buggy), ben: accountOf(buggy) })
    const over = new AbortController()
    lookForDeadlocks(hand, judge, over.signal)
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
      if (code !== undefined && judge.violations.length === 0)
        judge.broken({ invariant: 'PaymentsEnd', objects: ['actor ann', 'actor ben'], message: `a payment failed with ${code}` }, 'cluster')
    if (failures.every((code) => code === undefined)) {
      const balances = await Promise.all(['ann', 'ben'].map((name) => context.actor<AccountProtocol>(name).call('balance', {})))
      if (balances[0]?.balance !== initial - 10 || balances[1]?.balance !== initial + 10)
        judge.broken({ invariant: 'MoneyIsKept', objects: ['actor ann', 'actor ben'], message: JSON.stringify(balances) }, 'cluster')
    }
    mustHold(judge.violations)
  },
}

function accountOf(buggy: boolean) {
  return actorOf<AccountProtocol>((context: Context) => {
    let balance = initial
    let busy: Promise<unknown> = Promise.resolve()
    /** One after the other: what an actor is often thought to do by itself. */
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

/** What the host sees: a circle of calls of which each is outstanding for a second or more. */
function lookForDeadlocks({ context, insight }: Stagehand, judge: Judge, signal: AbortSignal): void {
  context.spawn('deadlocks', async () => {
    while (!signal.aborted && judge.violations.length === 0) {
      const [cycle] = insight.deadlocks()
      if (cycle)
        judge.broken(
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
