import t from 'tap'
import { FaultAftermath } from '../../../../src/faults/verdicts/invariants/fault-aftermath.js'

t.test('a refused start is a back-off only for a pod that a fault hit', async (t) => {
  let now = 0
  const aftermath = new FaultAftermath(undefined, () => now)
  aftermath.fault('failure', 'begin')
  const reasons = { hit: 'CreateContainerError', spared: 'CreateContainerError', misconfigured: 'CreateContainerConfigError' }
  for (const [name, reason] of Object.entries(reasons)) {
    const containerStatuses = [{ name: 'app', restartCount: 0, state: { waiting: { reason, message: 'any words' } } }]
    const pod = { metadata: { namespace: 'default', name, uid: name }, spec: { containers: [] }, status: { containerStatuses } }
    aftermath.observe(name, pod, undefined, false)
  }
  now = 5_000
  aftermath.fault('failure', 'end')
  for (const name of ['hit', 'misconfigured']) aftermath.disturb(`Pod default/${name}`)
  const held = () => aftermath.backOffs(() => false).map(({ workload }) => workload)
  t.same(held(), ['hit'])
  now = 60_000
  t.same(held(), [], 'an overdue start explains nothing')
})
