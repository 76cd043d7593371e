/** Query options in the less common forms of a request. */
import t from 'tap'
import { createServerHarness } from '../../support/server-harness.js'

const harness = await createServerHarness()
t.teardown(() => harness.close())

t.test('timeout is checked on paths that are not resources', async (t) => {
  t.match((await harness.request('GET', '/version?timeout=x')).json, { code: 400, message: /invalid timeout/ })
  t.equal((await harness.request('GET', '/version?timeout=32s')).status, 200)
})

t.test('a watch of Tables marks the end of the initial events', async (t) => {
  const query = 'watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true&timeoutSeconds=1'
  const headers = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' }
  const { text } = await harness.request('GET', `/api/v1/pods?${query}`, { headers })
  const { type, object } = JSON.parse(text.split('\n')[0])
  t.equal(type, 'BOOKMARK')
  t.match(object.rows, [{ object: { metadata: { annotations: { 'k8s.io/initial-events-end': 'true' } } } }])
})
