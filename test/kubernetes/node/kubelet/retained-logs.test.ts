import { mkdirSync, readdirSync } from 'node:fs'
import t from 'tap'
import { createFileVolumes } from '../../../../src/kubernetes/node/kubelet/drivers/volumes.js'
import { RetainedLogs } from '../../../../src/kubernetes/node/kubelet/retained-logs.js'
import { removeLogs } from '../../../../src/kubernetes/node/runtime/drivers/log-file.js'

t.test('orphaned logs are taken over, and removed by count and by age', async (t) => {
  const directory = t.testdir({
    logs: { ns_old_u1: { main: { '9.log': '', '10.log': '', '10.log.1': '' }, 'labels.json': '{"torn' }, ns_live_u2: {} },
  })
  let now = 0
  const context = { clock: { monotonic: () => now } }
  const logs = new RetainedLogs({ context, config: { directory }, runtime: { removeLogs }, volumes: createFileVolumes() })
  const leftAt = async (ms) => {
    now = ms
    await logs.synchronize((uid) => uid === 'u2')
    return readdirSync(`${directory}/logs`)
  }
  t.equal(logs.index([]), undefined, 'an incomplete index is not served')
  await leftAt(0)
  t.same(logs.index([]).deleted, ['u1'])
  t.same(logs.get('u1').pod, { namespace: 'ns', name: 'old', uid: 'u1', labels: {}, containers: [{ name: 'main', run: 10 }] })
  for (let i = 0; i < 500; i++) mkdirSync(`${directory}/logs/ns_new_${i}`)
  t.notOk((await leftAt(0)).includes('ns_old_u1'))
  t.equal((await leftAt(299_999)).length, 501)
  t.same(await leftAt(300_000), ['ns_live_u2'])
})
