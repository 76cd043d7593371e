/** Tests which watches are compressed. clients/round-trip has client-go read one. */
import { once } from 'node:events'
import { get } from 'node:https'
import { createInterface } from 'node:readline'
import { createGunzip } from 'node:zlib'
import t from 'tap'
import { adminToken, createServerHarness } from '../../support/server-harness.js'

const maps = '/api/v1/namespaces/default/configmaps'
const watchList = 'sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true'

async function start(t, api) {
  const server = await createServerHarness({ api: { kubernetesVersion: '1.37', ...api } })
  t.teardown(() => server.close())
  async function open(query = watchList, accepted = 'br, gzip') {
    const headers = { authorization: `Bearer ${adminToken}`, 'accept-encoding': accepted }
    const request = get(`https://127.0.0.1:${server.port}${maps}?watch=true&${query}`, { ca: server.pki.caCertificate, headers })
    const [response] = await once(request, 'response')
    t.equal(response.statusCode, 200)
    return response
  }
  return { server, open, encoding: async (...args) => (await open(...args)).destroy().headers['content-encoding'] }
}

await t.test('a watch list is compressed, and delivers each event at once', async (t) => {
  const { server, open, encoding } = await start(t, { gatesOff: ['APIResponseCompression'] })
  const create = (name, text) => server.request('POST', maps, { body: JSON.stringify({ metadata: { name }, data: { text } }) })
  await create('large', 'é'.repeat(400_000))
  const response = await open()
  t.has(response.headers, { 'content-encoding': 'gzip', vary: 'Accept-Encoding' })
  const lines = createInterface(response.pipe(createGunzip()))[Symbol.asyncIterator]()
  const next = async () => JSON.parse((await lines.next()).value)
  t.equal((await next()).object.data.text.length, 400_000)
  t.equal((await next()).type, 'BOOKMARK')
  for (const name of ['a', 'b']) {
    await create(name, '')
    t.has(await next(), { type: 'ADDED', object: { metadata: { name } } })
  }
  response.destroy()
  t.equal(await encoding('allowWatchBookmarks=true'), 'gzip', 'initial events are the default')
  for (const query of ['', 'resourceVersion=1&allowWatchBookmarks=true']) t.equal(await encoding(query), undefined, 'a plain watch')
  for (const accepted of ['identity', 'gzip;q=0']) t.equal(await encoding(watchList, accepted), undefined, accepted)
})

for (const api of [{ kubernetesVersion: '1.36' }, { gatesOff: ['WatchListCompression'] }])
  await t.test(`no compression with ${JSON.stringify(api)}`, async (t) => t.equal(await (await start(t, api)).encoding(), undefined))
