/** The audit log shows that each activity of the soak makes the actors that it names write. */
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createRandom } from '../../../src/base/random.js'
import { startCluster, until } from '../../support/cluster.js'
import { activities } from './activities.js'
import { soakOptions } from './checkpoints.js'
import { createBaseWorkloads } from './objects.js'

t.setTimeout(900_000)
const rules = [
  { level: 'None', resources: [{ group: 'coordination.k8s.io' }] },
  { level: 'Metadata', verbs: ['create', 'update', 'patch', 'delete', 'deletecollection'] },
]
const directory = t.testdir({ policy: JSON.stringify({ apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules }) })
const log = join(directory, 'audit.log')
const kubeApiServer = { ...soakOptions.kubeApiServer, 'audit-log-path': log, 'audit-policy-file': join(directory, 'policy') }
const cluster = await startCluster(t, { ...soakOptions, replicas: 1, kubeApiServer })
await createBaseWorkloads(cluster)
const checkpoint = await cluster.checkpoint()

function writersSince(offset) {
  const lines = readFileSync(log).subarray(offset).toString().split('\n').slice(0, -1)
  return lines.map((line) =>
    JSON.parse(line)
      .userAgent?.replace(/-controller$/, '')
      .replace(/^(?:kube-)?(kubelet|scheduler).*/, '$1'),
  )
}

for (const { name, actors, prepare, start } of activities)
  t.test(name, { timeout: 120_000 }, async (t) => {
    await cluster.reset(checkpoint)
    const offset = statSync(log).size
    await prepare?.(cluster)
    await start(cluster, createRandom(name))
    for (const actor of actors)
      await t.resolves(
        until(`${actor} writes`, () => writersSince(offset).includes(actor), 30_000),
        actor,
      )
  })
