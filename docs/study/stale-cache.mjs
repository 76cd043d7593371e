import { defineSystem, supervisor, worker } from 'troupe/actors'

function apiserver({ actor, expose }) {
  const state = { pods: [], version: 0 }
  expose(() => state)
  return {
    create(_, from) {
      const pod = `web-${++state.version}`
      state.pods.push(pod)
      actor('watch').cast('added', { pod, version: state.version })
      actor(from).cast('created', { version: state.version })
    },
  }
}

/** The watch is a connection of its own, so its events and the responses can arrive in any order. */
function watch({ actor }) {
  return { added: (event) => actor('controller').cast('added', event) }
}

function controller({ actor, expose }) {
  const state = { cache: [], cacheVersion: 0, creating: false }
  expose(() => state)
  return {
    reconcile() {
      if (state.creating || state.cache.length > 0) return
      state.creating = true
      actor('apiserver').cast('create')
    },
    created() {
      state.creating = false
    },
    added({ pod, version }) {
      state.cache.push(pod)
      state.cacheVersion = version
    },
  }
}

export default defineSystem({
  title: 'The stale cache',
  root: supervisor({ controller: worker(controller), apiserver: worker(apiserver), watch: worker(watch) }),
  faults: {},
  scenario(system) {
    system.actor('controller').cast('reconcile')
    system.actor('controller').cast('reconcile')
  },
  invariants: {
    AtMostOneChild: ({ apiserver }) => apiserver.pods.length <= 1,
  },
  eventually: {
    ChildIsMade: ({ apiserver }) => apiserver.pods.length === 1,
  },
})
