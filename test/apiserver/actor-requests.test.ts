import t from 'tap'
import { serveCall, serveStream } from '../../src/apiserver/pipeline/actor-requests.js'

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
