/** Asserts the numbered invariants of pod-lifecycle.ts. They hold whatever the runtime reports, and whatever status a pod was adopted from. */
import { assert, defined } from '../../../base/assert.js'
import { findNamed } from '../../../base/memo.js'
import type { ContainerRecord, PodAction, PodEvent, PodState } from './pod-state.js'

const isAlive = ({ phase }: ContainerRecord): boolean => phase === 'starting' || phase === 'running' || phase === 'stopping'

/** Its cost follows the actions, so it also suits a step that concerns one container. */
export function assertActions(state: PodState, actions: readonly PodAction[]): void {
  const { volumes, sandbox, cleanup, containers } = state
  const isLive = !state.ending && !state.terminal
  const touched = new Set<string>()
  for (const action of actions) {
    const { type } = action
    if (type === 'set-up-volumes') assert(isLive && volumes === 'pending', '1. volumes are set up only for a live pod')
    if (type === 'run-sandbox') assert(isLive && volumes === 'ready' && sandbox === 'pending', '1. the sandbox follows the volumes')
    if (type === 'clean-up') assert(state.terminal && !containers.some(isAlive), '4. clean-up begins when nothing runs')
    if (type === 'delete-object')
      assert(cleanup === 'done' && state.pod.metadata.deletionTimestamp, '5. a deletion ends after the clean-up')
    if (type === 'forget') assert(cleanup === 'done' && state.gone, '5. a pod is forgotten when it is cleaned up and gone')
    if (type !== 'start-container' && type !== 'stop-container') continue
    const record = defined(findNamed(containers, action.name), 'an action names a container of the pod')
    assert(!touched.has(action.name), '3. a container is started or stopped at most once per step')
    touched.add(action.name)
    if (type === 'stop-container') continue
    assert(record.phase === 'starting', '3. a container knows that its start is in progress')
    assert(
      isLive && sandbox === 'ready' && volumes === 'ready',
      '1. a container starts only in a live pod whose sandbox and volumes are ready',
    )
    assert(record.role !== 'main' || state.initialized, '2. a main container starts after initialization')
    const earlier = record.role === 'init' ? containers.slice(0, containers.indexOf(record)) : []
    assert(
      earlier.every(({ role, exit, started }) => (role === 'init' ? exit?.code === 0 : started)),
      '2. init containers run in order',
    )
  }
}

/** Call it after a whole step. */
export function assertState({ volumes, sandbox, cleanup, containers }: PodState, actions: readonly PodAction[]): void {
  for (const { phase, exit } of containers) assert((phase === 'exited') === (exit !== undefined), 'exactly an exited container has an exit')
  const isBusy = volumes === 'pending' || sandbox === 'pending' || cleanup !== 'none' || containers.some(isAlive)
  assert(isBusy || actions.some(({ type }) => type === 'wake'), '6. a pod that has not ended waits for an action, a container or a timer')
}

/** The other side of the actions: a result arrives only while its action is in progress. */
export function assertExpected({ volumes, sandbox, cleanup }: PodState, { type }: PodEvent): void {
  if (type === 'volumes-ready' || type === 'volumes-failed') assert(volumes === 'pending', 'volumes are set up once at a time')
  if (type === 'sandbox-ready') assert(sandbox === 'pending', 'a pod gets one sandbox at a time')
  if (type === 'cleaned') assert(cleanup === 'pending', 'a pod is cleaned up once')
}
