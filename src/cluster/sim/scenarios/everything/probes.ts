/** A probe runs after the faults, when a request has no excuse to fail. It gets one attempt. */
import { messageOf } from '../../../../base/errors.js'
import { namesWithRole } from '../../../../faults/plan/random-faults.js'
import type { CommitLogInvariant } from './invariants.js'
import type { Run } from './run.js'

/** Resolves with its problem, or rejects, if the responses are not the required ones. */
export type Probe = () => Promise<string | undefined>

/** An API server may still be restarting after a fault or a restore. A consistent read shows that it has caught up with the store. */
export async function untilServersAreCurrent({ sim }: Run): Promise<void> {
  const { faultTarget } = sim
  for (const name of namesWithRole(faultTarget.actors(), 'apiserver')) {
    const transport = faultTarget.transportTo?.(name) ?? faultTarget.transport
    await sim.until(`${name} serves`, async () => (await transport.request({ method: 'GET', path: '/api/v1/namespaces' })).status === 200)
  }
}

export async function mustSucceed({ fail }: Run, invariant: CommitLogInvariant, probe: Probe): Promise<void> {
  const message = await probe().catch(messageOf)
  if (message) fail({ invariant, objects: ['without faults'], message })
}
