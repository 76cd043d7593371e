import t from 'tap'
import { containerKey, nodeKey, parseSamples, usageBetween } from '../../../src/kubernetes/addons/metrics/samples.js'

await t.test("samples in Go's number format are read, and incomplete ones are left out", async (t) => {
  const labels = '{container="c",namespace="n",pod="p"}'
  const samples = parseSamples(`# TYPE node_cpu_usage_seconds_total counter
node_cpu_usage_seconds_total 12.5 1000
node_memory_working_set_bytes 1.5e+09 1000
container_cpu_usage_seconds_total${labels} 2 900
container_memory_working_set_bytes${labels} 4096 900
container_start_time_seconds${labels} 1.7e+09
container_cpu_usage_seconds_total{container="half",namespace="n",pod="p"} 2 900
pod_cpu_usage_seconds_total{namespace="n",pod="p"} 4 900
`)
  t.same(Object.fromEntries(samples), {
    [nodeKey]: { at: 1000, cpuSeconds: 12.5, memoryBytes: 1.5e9, startSeconds: 0 },
    [containerKey('n', 'p', 'c')]: { at: 900, cpuSeconds: 2, memoryBytes: 4096, startSeconds: 1.7e9 },
  })
})

await t.test('usage needs two samples of one run', async (t) => {
  const before = { at: 1000, cpuSeconds: 2, memoryBytes: 1, startSeconds: 1 }
  const after = { at: 3000, cpuSeconds: 3, memoryBytes: 7, startSeconds: 1 }
  t.same(usageBetween(before, after), { at: 3000, windowMs: 2000, cores: 0.5, memoryBytes: 7 })
  for (const change of [{ startSeconds: 2 }, { cpuSeconds: 1 }, { at: 1000 }])
    t.equal(usageBetween(before, { ...after, ...change }), undefined)
})
