/** Adds on-demand activation to the controllers of a supervision tree. See docs/internals/supervision.md. */

import type { Election } from '../client/leadership.js'
import type { WorkerSpec } from '../kernel/supervision/child-spec.js'
import { triggersOf } from './controller-triggers.js'

/** These have work in every new cluster, so they load while the API server starts. */
const activeAtStart = ['root-ca-certificate-publisher-controller', 'clusterrole-aggregation-controller']

/** The controllers, those with triggers marked as on-demand, and their activator. */
export function withActivator(controllers: readonly WorkerSpec[], apisOn: readonly string[], election?: Election): WorkerSpec[] {
  const triggers = Object.fromEntries(
    controllers.flatMap(({ start: { name } }) => {
      const own = triggersOf(name, apisOn)
      return own ? [[name, own]] : []
    }),
  )
  const specs = controllers.map((spec): WorkerSpec => {
    const { name } = spec.start
    return name in triggers ? { ...spec, onDemand: activeAtStart.includes(name) ? 'active' : 'dormant' } : spec
  })
  const model = controllers.find(({ start }) => start.name in triggers)
  if (!model) return specs
  const config = { triggers, ...(election ? { elected: { election, names: Object.keys(triggers) } } : {}) }
  return [...specs, { ...model, start: { role: 'controller', name: 'activator', entry: 'activator', config } }]
}
