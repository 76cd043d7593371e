/** reset() after 100 objects, against the start of the same default cluster. */
import { createCluster } from '../../src/index.js'
import { configMap, deployment, service, widget, widgetCrd } from '../support/manifests.js'
import { median, report, reportRatio } from './report.js'

const bench = 'reset'
const clusters = 3
const resetsPerCluster = 3
const many = (count, make) => Array.from({ length: count }, (_, i) => make(`object-${i}`))

async function measure(what, options, deployments) {
  const objects = [
    widgetCrd(),
    ...many(39, (name) => widget(name, { finalizers: ['example.com/hold'] })),
    ...many(10, service),
    ...many(deployments, deployment),
    ...many(50 - deployments, configMap),
  ]
  const [starts, resets] = [[], []]
  for (let i = 0; i < clusters; i++) {
    let began = performance.now()
    await using cluster = await createCluster(options)
    starts.push(performance.now() - began)
    for (let round = 0; round < resetsPerCluster; round++) {
      await cluster.apply(objects)
      for (const object of many(deployments, deployment)) await cluster.waitFor(object, 'Available')
      began = performance.now()
      await cluster.reset()
      resets.push(performance.now() - began)
      if ((await cluster.client.list('configmaps')).length !== 1) throw new Error('The reset left objects behind')
    }
  }
  report({ bench, what: `${what}: start`, unit: 'ms' }, starts)
  report({ bench, what: `${what}: reset after ${objects.length} objects`, unit: 'ms' }, resets)
  reportRatio(bench, `${what}: reset / start`, median(resets) / median(starts))
}

await measure('default cluster, no pods', {}, 0)
await measure('sim runtime, 10 running Deployments', { runtime: 'sim' }, 10)
