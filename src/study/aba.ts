/** The ABA problem, on the real store's transactions: a compare-and-swap succeeds because a value was changed and changed back. */
import type { Protocol } from '../kernel/protocol.js'
import { mustHold } from '../sim/scenarios/scenario.js'
import { createStoreClient } from '../store/client.js'
import type { Compare, KeyValue } from '../store/protocol.js'
import { actorOf, startActors } from './actors.js'
import { createChecker, type Lesson } from './lesson.js'

interface PlumberProtocol extends Protocol {
  calls: {
    /** Reads the top of the stack and the item below it. */
    look: { params: Record<string, never>; result: Record<string, never> }
    /** Pops the item that `look` read. `popped` is empty if the compare-and-swap fails. */
    pop: { params: Record<string, never>; result: { readonly popped: string } }
    push: { params: { readonly item: string }; result: Record<string, never> }
  }
  casts: Record<never, never>
  streams: Record<never, never>
}

const encode = (text: string) => new TextEncoder().encode(text)
const decode = (bytes: Uint8Array | undefined) => new TextDecoder().decode(bytes)

export const aba: Lesson = {
  name: 'aba',
  title: 'The ABA problem',
  bug: { name: 'compares-the-value', about: 'the compare-and-swap checks the value, so it misses a change that was later reverted' },
  question: 'The comparison and the write are atomic, and the comparison succeeds. Why is the result wrong?',
  hints: ['run-to txn', 'run-to call push', 'run-to violation', 'back 1', 'list'],
  repair:
    "Compare modRevision, the revision of the key's last write. It increases with every write and never repeats. Kubernetes exposes it as resourceVersion.",
  topology: 'store',
  seed: '1',
  diagram: { actors: ['cluster', 'ann', 'ben', 'store-1'], types: ['call', 'result'], methods: ['look', 'pop', 'push', 'txn'] },
  async run(sim, { buggy }) {
    const { context, replicas } = sim
    const checker = createChecker(sim)
    const store = createStoreClient(context, replicas)
    await sim.leader()
    await startActors(sim, { ann: plumberOf(buggy, replicas), ben: plumberOf(buggy, replicas) })
    const [ann, ben] = [context.actor<PlumberProtocol>('ann'), context.actor<PlumberProtocol>('ben')]
    for (const item of ['c', 'b', 'a']) await ben.call('push', { item })
    // Ann reads a on top of b. Then Ben pops both and pushes a again.
    await ann.call('look', {})
    for (let i = 0; i < 2; i++) {
      await ben.call('look', {})
      await ben.call('pop', {})
    }
    await ben.call('push', { item: 'a' })
    const { popped } = await ann.call('pop', {})
    const top = decode((await store.range({ key: 'top' })).items[0]?.value)
    if (popped === 'a' && top !== 'c')
      checker.report(
        {
          invariant: 'StackIsWhole',
          objects: ['key top'],
          message: `after popping a from [a, c], the top is the deleted item "${top}"`,
        },
        'ann',
      )
    mustHold(checker.violations)
  },
}

function plumberOf(buggy: boolean, replicas: readonly string[]) {
  return actorOf<PlumberProtocol>((context) => {
    const store = createStoreClient(context, replicas)
    const read = async (key: string): Promise<KeyValue | undefined> => (await store.range({ key })).items[0]
    const nextOf = async (item: string): Promise<string> => decode((await read(`next/${item}`))?.value)
    let seen: { readonly top: string; readonly revision: number; readonly next: string } | undefined
    const condition = ({ top, revision }: { readonly top: string; readonly revision: number }): Compare =>
      buggy ? { key: 'top', target: 'value', is: '=', value: encode(top) } : { key: 'top', target: 'modRevision', is: '=', value: revision }
    return {
      calls: {
        async look() {
          const found = await read('top')
          const top = decode(found?.value)
          seen = { top, revision: found?.modRevision ?? 0, next: await nextOf(top) }
          return {}
        },
        async pop() {
          if (!seen) return { popped: '' }
          const { top, next } = seen
          const { succeeded } = await store.txn({
            compare: [condition(seen)],
            success: [
              { type: 'put', key: 'top', value: encode(next) },
              { type: 'delete', key: `next/${top}` },
            ],
            failure: [],
          })
          return { popped: succeeded ? top : '' }
        },
        async push({ item }) {
          const below = await read('top')
          await store.txn({
            compare: [],
            success: [
              { type: 'put', key: `next/${item}`, value: below?.value ?? encode('') },
              { type: 'put', key: 'top', value: encode(item) },
            ],
            failure: [],
          })
          return {}
        },
      },
    }
  })
}
