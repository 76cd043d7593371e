import { defineSystem, supervisor, worker } from 'troupe/actors'

function apiserver({ actor, expose }) {
  const children = []
  expose(() => ({ children }))
  return {
    list: (_, from) => actor(from).cast('listed', children),
    /** As in Kubernetes, `generateName` is a prefix that the server completes. */
    create({ generateName, name = `${generateName}${children.length + 1}` }, from) {
      if (children.includes(name)) return actor(from).cast('alreadyExists')
      children.push(name)
      actor(from).cast('created')
    },
  }
}

function controller({ actor, expose }) {
  let done = false
  expose(() => ({ done }))
  return {
    reconcile: () => actor('apiserver').cast('list'),
    listed(children) {
      if (children.length > 0) done = true
      else actor('apiserver').cast('create', { generateName: 'parent-child-' })
    },
    created() {
      done = true
    },
    alreadyExists() {
      throw new Error('The child could not be created')
    },
  }
}

export default defineSystem({
  title: 'Two controllers, one object',
  root: supervisor({ first: worker(controller), apiserver: worker(apiserver), second: worker(controller) }),
  faults: { delays: 1 },
  async scenario(system) {
    system.actor('first').cast('reconcile')
    await system.sleep(100)
    system.actor('second').cast('reconcile')
  },
  invariants: {
    AtMostOneChild: ({ apiserver }) => apiserver.children.length <= 1,
  },
  eventually: {
    ChildIsMade: ({ first, apiserver, second }) => apiserver.children.length === 1 && first.done && second.done,
  },
})
