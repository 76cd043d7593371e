/**
 * A lean cluster has only what decides where and when pods run, and does almost nothing while it is idle. Its control plane is not meant to
 * be given faults. It assumes that every container works.
 */
import type { Clock } from '../../base/clock.js'
import type { StartSpec } from '../../kernel/host.js'
import type { ChildSpec, SupervisorSpec } from '../../kernel/supervision/child-spec.js'
import type { ControllerName } from '../../kubernetes/controllers/catalog.js'
import { withSettings } from './settings.js'

const controllers: readonly string[] = [
  'daemonset-controller',
  'deployment-controller',
  'disruption-controller',
  'ephemeral-volume-controller',
  'garbage-collector-controller',
  'horizontal-pod-autoscaler-controller',
  'job-controller',
  'namespace-controller',
  'node-lifecycle-controller',
  'persistentvolume-binder-controller',
  'persistentvolumeclaim-protection-controller',
  'replicaset-controller',
  'replicationcontroller-controller',
  'resourcequota-controller',
  'root-ca-certificate-publisher-controller',
  'serviceaccount-controller',
  'statefulset-controller',
  'taint-eviction-controller',
] satisfies ControllerName[]

/** It watches every resource, so it is dormant until the scenario activates it. */
export const collectorActor = 'garbage-collector-controller'
/** A scenario watches the store from an actor of this name. */
export const observerActor = 'observer'
/** Four times the usual period. A change to an autoscaler still takes effect at once. */
export const autoscalerPeriodMs = 60_000

const plumbing = ['store-1', 'apiserver', 'activator', observerActor]
const shortMsMax = 1_000

/** The longer timers of these actors are time-outs, keep-alives and clean-ups, which a cluster without faults can do without. */
export function leanClock(actor: string, clock: Clock): Clock {
  if (!plumbing.includes(actor)) return clock
  return { ...clock, after: (delayMs, run) => (delayMs > shortMsMax ? { cancel() {} } : clock.after(delayMs, run)) }
}

const isNeeded = ({ entry, name }: StartSpec): boolean => entry !== 'proxy' && (entry !== 'controller' || controllers.includes(name))

function prune(tree: SupervisorSpec): SupervisorSpec {
  const children = tree.children.flatMap((child): ChildSpec[] =>
    child.type === 'supervisor'
      ? [prune(child)]
      : isNeeded(child.start)
        ? [{ ...child, ...(child.start.name === collectorActor && { onDemand: 'dormant' as const }) }]
        : [],
  )
  return { ...tree, children }
}

function settingsOf({ entry, config }: StartSpec): object {
  switch (entry) {
    case 'store-replica':
      return { syncs: false, quiesceMs: 2 * shortMsMax, progressMs: 2 * shortMsMax, catchUpEntries: 0 }
    case 'apiserver':
      return {
        providesVolumes: false,
        skipsPolicies: true,
        tracksOnlyApplied: true,
        authorizers: [{ type: 'AlwaysAllow' }],
        flowControl: { fairness: false, readsMax: 0, writesMax: 0 },
      }
    case 'activator': {
      const triggers = Object.entries((config as { readonly triggers: object }).triggers).filter(([name]) => controllers.includes(name))
      return { triggers: Object.fromEntries(triggers) }
    }
    case 'kubelet':
      return { skipsNormalEvents: true, skipsHeartbeats: true, skipsUnusedVolumes: true, allowedUnsafeSysctls: ['*'] }
    case 'controller':
      return { skipsNormalEvents: true, autoscaling: { periodMs: autoscalerPeriodMs } }
    default:
      return { skipsNormalEvents: true }
  }
}

export const leanTree = (tree: SupervisorSpec): SupervisorSpec => withSettings(prune(tree), settingsOf)
