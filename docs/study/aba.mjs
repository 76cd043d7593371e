import { defineSystem, supervisor, worker } from 'troupe/actors'

/** A linked stack. `below` has an entry for each item that is in it. Every handler is atomic. */
function store({ expose }) {
  const stack = { top: 'a', below: { a: 'b', b: 'c', c: null }, revision: 1 }
  expose(() => stack)
  return {
    read: () => ({ top: stack.top, next: stack.below[stack.top], revision: stack.revision }),
    /** Removes the top item and makes `next` the top, if every field of `compare` has the given value. */
    swap({ compare, next }) {
      if (Object.entries(compare).some(([field, value]) => stack[field] !== value)) return false
      delete stack.below[stack.top]
      Object.assign(stack, { top: next, revision: stack.revision + 1 })
      return true
    },
    push(item) {
      stack.below[item] = stack.top
      Object.assign(stack, { top: item, revision: stack.revision + 1 })
    },
  }
}

function client({ actor, expose }) {
  const popped = []
  expose(() => ({ popped }))
  async function pop() {
    const seen = await actor('store').call('read')
    const swapped = await actor('store').call('swap', { compare: { top: seen.top }, next: seen.next })
    if (swapped) popped.push(seen.top)
    else await pop()
  }
  return {
    pop,
    async removeSecond() {
      await pop()
      await pop()
      await actor('store').call('push', popped[0])
    },
  }
}

export default defineSystem({
  title: 'The ABA problem',
  root: supervisor({ ann: worker(client), store: worker(store), ben: worker(client) }),
  faults: {},
  scenario(system) {
    system.actor('ann').cast('pop')
    system.actor('ben').cast('removeSecond')
  },
  invariants: {
    StackIsWhole: ({ store }) => store.top === null || store.top in store.below,
  },
  eventually: {
    AllPopsFinish: ({ ann, ben }) => ann.popped.length === 1 && ben.popped.length === 2,
  },
})
