import { defineSystem, supervisor, worker } from 'troupe/actors'

function apiserver({ actor, expose }) {
  let replicas = 1
  expose(() => ({ replicas }))
  return {
    scale(by) {
      replicas += by
      actor('controller').cast('scaled', { by })
    },
    get: () => replicas,
  }
}

function controller(context) {
  let pods = 1
  context.expose(() => ({ pods }))
  return {
    scaled({ by }) {
      pods += by
    },
  }
}

export default defineSystem({
  title: 'The missed event',
  root: supervisor({ apiserver: worker(apiserver), controller: worker(controller) }),
  faults: { drops: 1, duplicates: 1 },
  scenario(system) {
    system.actor('apiserver').cast('scale', 2)
    system.actor('apiserver').cast('scale', -1)
  },
  eventually: {
    PodsMatchReplicas: ({ apiserver, controller }) => controller.pods === apiserver.replicas,
  },
})
