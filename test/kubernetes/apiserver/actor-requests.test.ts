import t from 'tap'
import { serveCall, serveStream } from '../../../src/kubernetes/apiserver/pipeline/actor-requests.js'

t.test('a proxied body that breaks fails the request with a coded error, which does not crash the actor', async (t) => {
  async function* chunks() {
    yield 'begun'
    throw Object.assign(new Error('aborted'), { code: 'ECONNRESET' })
  }
  const pipeline = { serveAs: async () => ({ type: 'stream', status: 200, headers: {}, chunks: chunks() }) }
  const request = { method: 'GET', path: '/apis/example.com/v1/things' }
  const user = { name: 'a', groups: [] }
  const received = { from: { role: 'controller', name: 'a' }, signal: new AbortController().signal }
  const stream = { closed: new Promise(() => {}), send: async () => {} }
  await t.rejects(serveCall(pipeline, user, request, received), { name: 'CodedError', code: 'ActorDown' })
  await t.rejects(serveStream(pipeline, user, request, stream, received), { name: 'CodedError', code: 'ActorDown' })
})

t.test("a request's signal follows the caller's, whether it is first read before or after the cancel", async (t) => {
  for (const readsEarly of [true, false]) {
    const caller = new AbortController()
    const serveAs = async (_user, incoming) => {
      if (readsEarly) t.notOk(incoming.signal.aborted)
      caller.abort()
      t.ok(incoming.signal.aborted)
      return { type: 'whole', status: 200, headers: {}, body: '' }
    }
    await serveCall({ serveAs }, { name: 'a' }, { method: 'GET', path: '/' }, { from: { name: 'a' }, signal: caller.signal })
  }
})
