/** The logs add-on: how long it takes to collect a burst of lines, and to search them. */
import { createCluster } from '../../src/library/index.js'
import { until } from '../support/cluster.js'
import { report } from './report.js'

const lines = 500_000
const cluster = await createCluster({ nodes: 1, addons: 'logs' })
try {
  const container = { name: 'burst', image: 'busybox', command: ['sh', '-c', `sleep 3; seq ${lines} | sed 's/.*/request & took 12 ms/'`] }
  await cluster.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'burst' },
    spec: { restartPolicy: 'Never', containers: [container] },
  })
  await until('the last line', async () =>
    (await cluster.logs.search({ pod: 'burst', limit: 1 })).records[0]?.message.includes(` ${lines} `),
  )
  const collectedAt = Date.now()
  const { records } = await cluster.logs.search({ text: '000 took' })
  if (records.length !== lines / 1000) throw new Error(`Only ${records.length} of ${lines / 1000} sampled lines were collected`)
  report({ bench: 'logs', what: 'lines collected from one pod', unit: '1/s' }, [(lines * 1000) / (collectedAt - records[0].at)])
  for (const query of [{ text: 'request 1 ' }, { regex: 'took \\d{3}' }]) {
    const began = performance.now()
    await cluster.logs.search(query)
    report({ bench: 'logs', what: `${Object.keys(query)} search of ${lines} lines`, unit: 'ms' }, [performance.now() - began])
  }
} finally {
  await cluster.stop()
}
