/**
 * Fuzzes the API server with malformed requests. Each must get a response in time, without an internal error being logged. TROUPE_SEED
 * repeats a run, and TROUPE_FUZZ_RUNS sets the number of requests (default: 400).
 */
import fc from 'fast-check'
import t from 'tap'
import type { HttpRequest, HttpResponse } from '../../../src/kubernetes/http/listener.js'
import { definitionOf, definitionsPath } from '../../support/definitions.js'
import { createServerHarness, type ServerHarness } from '../../support/server-harness.js'
import { type FuzzRequest, fuzzRequests, widgetDefinition } from './fuzz/requests.js'

t.setTimeout(600_000)

const seed = Number(process.env['TROUPE_SEED'] ?? 1)
const runs = Number(process.env['TROUPE_FUZZ_RUNS'] ?? 400)
/** Far longer than any request takes, even on a slow machine. */
const hangsMs = 20_000
const admin = { name: 'system:admin', groups: ['system:masters', 'system:authenticated'] }

function toHttpRequest({ method, url, headers, body }: FuzzRequest): HttpRequest & { readonly abort: () => void } {
  const closing = new AbortController()
  const bytes = new TextEncoder().encode(body)
  return {
    method,
    url,
    headers,
    values: (name) => (headers[name] === undefined ? [] : [headers[name]]),
    body: async () => bytes,
    async *bodyStream() {
      yield bytes
    },
    remote: '127.0.0.1:1',
    local: '127.0.0.1:2',
    signal: closing.signal,
    abort: () => closing.abort(new Error('closed')),
  }
}

async function send(harness: ServerHarness, request: FuzzRequest): Promise<HttpResponse> {
  const incoming = toHttpRequest(request)
  let timer: ReturnType<typeof setTimeout> | undefined
  const late = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(new Error('no answer')), hangsMs)
  })
  try {
    return await Promise.race([harness.pipeline.serveAs(admin, incoming), late])
  } finally {
    clearTimeout(timer)
    // A streamed body is not read. It is enough that the response started.
    incoming.abort()
  }
}

t.test('every request gets a response, and none causes an unexpected error', async (t) => {
  const harness = await createServerHarness()
  t.teardown(() => harness.close())
  t.comment(`TROUPE_SEED=${seed} TROUPE_FUZZ_RUNS=${runs}`)
  const { status } = await harness.request('POST', definitionsPath, {
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(definitionOf(widgetDefinition)),
  })
  t.equal(status, 201)
  await fc.assert(
    fc.asyncProperty(fuzzRequests, async (request) => {
      const response = await send(harness, request)
      const logged = harness.logs.splice(0).find(({ level }) => level === 'error')
      if (logged) throw new Error(`${logged.message}: ${JSON.stringify(logged)}`)
      if (response.type === 'cut') throw new Error('cut off')
    }),
    { seed, numRuns: runs },
  )
  t.equal((await harness.request('GET', '/readyz')).text, 'ok')
})
