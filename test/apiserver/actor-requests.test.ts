import t from 'tap'
import { answerCall, answerStream } from '../../src/apiserver/pipeline/actor-requests.js'

t.test('a proxied body that breaks fails the request with a coded error, which does not crash the actor', async (t) => {
  async function* chunks() {
    yield 'begun'
    throw Object.assign(new Error('aborted'), { code: 'ECONNRESET' })
  }
  const pipeline = { serveAs: async () => ({ type: 'stream', status: 200, headers: {}, chunks: chunks() }) }
  const request = { method: 'GET', path: '/apis/example.com/v1/things' }
  const received = { from: { role: 'controller', name: 'a' }, signal: new AbortController().signal }
  const stream = { closed: new Promise(() => {}), send: async () => {} }
  await t.rejects(answerCall(pipeline, request, received), { name: 'CodedError', code: 'ActorDown' })
  await t.rejects(answerStream(pipeline, request, stream, received), { name: 'CodedError', code: 'ActorDown' })
})
