/** The tour's leader election. No component of the simulated cluster competes for a Lease, so the scenario acts as both candidates. */

import { type Clock, sleep } from '../../../../base/clock.js'
import { formatMicroTime } from '../../../../kubernetes/api/meta/time.js'
import type { Client } from '../../../../kubernetes/client/client.js'
import { leases } from '../../../../kubernetes/client/resources.js'
import { namespace } from './objects.js'

/** The first candidate renews the Lease three times. The second acquires it after it has expired. */
export async function contestLease(client: Client, clock: Clock): Promise<void> {
  const seconds = 4
  const name = 'tour'
  const now = () => formatMicroTime(clock.now())
  let lease = await client.create(leases, {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: { name, namespace },
    spec: { holderIdentity: 'first', leaseDurationSeconds: seconds, renewTime: now(), acquireTime: now(), leaseTransitions: 0 },
  })
  const write = async (spec: object): Promise<void> => {
    lease = await client.update(leases, { ...lease, spec: { ...lease.spec, ...spec } })
  }
  for (let i = 0; i < 3; i++) {
    await sleep(clock, 1_000)
    await write({ renewTime: now() })
  }
  await sleep(clock, seconds * 1_000 + 200)
  await write({ holderIdentity: 'second', renewTime: now(), acquireTime: now(), leaseTransitions: 1 })
}
