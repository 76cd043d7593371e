/** A watch that streams its initial list starts from a frozen view, and catches up in order when the fault is healed. */
import t from 'tap'
import { createCluster, internals } from '../../src/cluster/threads/cluster.js'
import { until } from '../support/cluster.js'

const cluster = await createCluster({ nodes: 0, replicas: 1, runtime: 'sim' })
const stop = new AbortController()
t.teardown(() => cluster.stop())
const configMap = (name, value) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, labels: { test: 'a' } }, data: { value } })

async function watch(query) {
  const path = `/api/v1/namespaces/default/configmaps?watch=1&labelSelector=test&${query}`
  const { chunks } = await internals.get(cluster).transport.open({ method: 'GET', path }, { signal: stop.signal })
  let text = ''
  void (async () => {
    for await (const bytes of chunks) text += Buffer.from(bytes)
  })().catch(() => {})
  const describe = ({ type, object }) => `${type} ${object.data?.value ?? Object.keys(object.metadata.annotations ?? {})}`
  return async (count) => {
    await until(`${count} events arrive`, () => text.split('\n').length > count)
    return text.split('\n').slice(0, count).map(JSON.parse).map(describe)
  }
}

t.test('initial events', async (t) => {
  await cluster.apply(configMap('a', 'old'))
  const revision = Number((await cluster.client.get('configmap/a')).metadata.resourceVersion)
  await cluster.apply(configMap('a', 'new'))
  const { id } = await cluster.chaos.inject({ type: 'view-frozen', revision, requests: { verb: ['watch'], resource: ['configmaps'] } })
  const streaming = 'resourceVersion=0&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true'
  const [streamed, plain, consistent] = [
    await watch(streaming),
    await watch('resourceVersion=0&fieldSelector=metadata.name%3Da'),
    await watch(''),
  ]
  t.same(await streamed(2), ['ADDED old', 'BOOKMARK k8s.io/initial-events-end'])
  t.same(await plain(1), ['ADDED old'])
  await cluster.chaos.heal(id)
  t.equal((await streamed(3))[2], 'MODIFIED new')
  t.same(await plain(2), ['ADDED old', 'MODIFIED new'])
  t.same(await consistent(1), ['ADDED new'], 'a consistent watch never shows the old state')
  stop.abort()
})
