/** Turns the requests that Helm sent to a temporary cluster into a plan, which the simulated runs repeat. */

import { isRecord } from '../../../base/records.js'
import type { KubeObject } from '../../../kubernetes/api/meta/object.js'
import { annotationList, identityOf, isKind, isManifestOf, isWorkload, numberAt } from '../objects.js'
import type { HelmWrite, Recording } from '../recording.js'
import type { Action } from '../rehearsal-spec.js'
import type { Manifest } from '../types.js'
import { Assumptions } from './assumptions.js'
import { affectsPods, copyOf, dropJobSelector, type Entry, entriesOf, type ReleaseEvent } from './entries.js'
import { hookWait, objectsOf, type Plan, releaseWait } from './plan.js'

const eventsOf = (object: KubeObject): string[] => annotationList(object, 'helm.sh/hook')

export function recordedPlan(
  { rendered, requests, failures, wait, waitsForJobs }: Recording,
  event: ReleaseEvent,
  namespace: string,
): Plan {
  const entries: Entry[] = []
  const actions: Action[] = []
  for (const request of requests) {
    const object = fromHelm(request.object, namespace)
    if (request.type === 'wait') actions.push(hookWait(object))
    else if (request.type === 'delete') actions.push({ type: 'delete', object })
    else {
      const manifest = rendered.findLast((one) => isManifestOf(one.object, request.object, namespace))
      // A Namespace that is not in the chart comes from --create-namespace.
      if (isKind(object, 'Namespace') && !manifest) continue
      entries.push(entryOf(object, manifest ?? { object: request.object, locate: () => ({ file: 'the chart' }) }))
      actions.push({ type: request.type, object })
    }
  }
  const postHooks = wait === false || event === 'uninstall' ? undefined : startOfPostHooks(actions, event)
  if (postHooks !== undefined) actions.splice(postHooks, 0, releaseWait(objectsOf(entries), waitsForJobs))
  actions.push(
    ...failures.map((failure): Action => ({ type: 'fail', failure: { ...failure, object: fromHelm(failure.object, namespace) } })),
  )
  const written = new Set(objectsOf(entries).map(identityOf))
  const unwritten = entriesOf(rendered, namespace, event, new Assumptions()).filter(({ object }) => !written.has(identityOf(object)))
  const hookEvent = event === 'uninstall' ? 'delete' : event
  const isIdle = (object: KubeObject): boolean => eventsOf(object).length > 0 && !eventsOf(object).some((one) => one.endsWith(hookEvent))
  const idleHooks = objectsOf(unwritten).filter(isIdle)
  if (event !== 'install' || failures.length === 0) return { entries, actions, idleHooks, wait }
  // The installation failed. The objects that Helm did not reach are created anyway, so that the remaining steps can check them.
  const isHookWorkload = (object: KubeObject): boolean => isWorkload(object) && eventsOf(object).length > 0
  const rest = unwritten.filter(({ object }) => !isIdle(object) && !isHookWorkload(object))
  const writes = objectsOf(rest)
    .filter(affectsPods)
    .map((object): HelmWrite => ({ type: 'create', object }))
  return {
    entries: [...entries, ...rest.map((entry) => ({ ...entry, isValidated: true }))],
    actions: [...actions, ...writes],
    idleHooks,
    wait,
  }
}

/**
 * Copies an object that Helm wrote. With Helm 3 it has a uid and a resourceVersion from the temporary cluster. They are removed, because
 * the object would otherwise look as if the user had exported it from a cluster.
 */
function fromHelm(given: KubeObject, namespace: string): KubeObject {
  const { uid, resourceVersion: _, ...metadata } = given.metadata
  const object = copyOf({ ...given, metadata }, namespace, '')
  if (uid) dropJobSelector(object)
  return object
}

function entryOf(object: KubeObject, manifest: Manifest): Entry {
  const { spec } = object
  // If the chart does not set `replicas`, drop the API server's default, which would be mistaken for a number that the chart requests.
  if (isWorkload(object) && isRecord(spec) && numberAt(manifest.object, 'spec', 'replicas') === undefined) delete spec['replicas']
  return { object, manifest, isValidated: true }
}

/** Returns the index of the first action for a post hook, such as post-install. With --wait, Helm waits for the release at that point. */
function startOfPostHooks(actions: readonly Action[], event: ReleaseEvent): number | undefined {
  const written = new Set<string>()
  for (const [i, action] of actions.entries()) {
    if (action.type !== 'apply' && action.type !== 'create') continue
    const events = eventsOf(action.object)
    const identity = identityOf(action.object)
    // An object that is both a pre hook and a post hook is written twice. Only its second write is the post hook.
    const runsAsPreHook = events.includes(`pre-${event}`) && !written.has(identity)
    if (events.includes(`post-${event}`) && !runsAsPreHook) {
      const previous = actions[i - 1]
      const isDeletedFirst = previous?.type === 'delete' && eventsOf(previous.object).length > 0 && identityOf(previous.object) === identity
      return isDeletedFirst ? i - 1 : i
    }
    written.add(identity)
  }
  return undefined
}
