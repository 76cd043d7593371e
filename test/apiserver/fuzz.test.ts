/**
 * The API server under requests that nobody in their senses would send: each is answered, in time, and none by an accident.
 * TROUPE_SEED repeats a run, TROUPE_FUZZ_RUNS makes it longer (default 400 requests).
 */
import fc from 'fast-check'
import t from 'tap'
import type { Incoming, Reply } from '../../src/http/listener.js'
import { definitionOf, definitionsPath } from '../support/definitions.js'
import { createFrontWorld, type FrontWorld } from '../support/front-world.js'
import { type FuzzRequest, fuzzRequests, widgetDefinition } from './fuzz/requests.js'

t.setTimeout(600_000)

const seed = Number(process.env['TROUPE_SEED'] ?? 1)
const runs = Number(process.env['TROUPE_FUZZ_RUNS'] ?? 400)
/** Far more than any request takes, however slow the machine. */
const hangsMs = 20_000
const admin = { name: 'system:admin', groups: ['system:masters', 'system:authenticated'] }

function incomingOf({ method, url, headers, body }: FuzzRequest): Incoming & { readonly abort: () => void } {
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

async function answerOf(world: FrontWorld, request: FuzzRequest): Promise<Reply> {
  const incoming = incomingOf(request)
  let timer: ReturnType<typeof setTimeout> | undefined
  const late = new Promise<never>((_resolve, reject) => {
    timer = setTimeout(() => reject(new Error('no answer')), hangsMs)
  })
  try {
    return await Promise.race([world.pipeline.serveAs(admin, incoming), late])
  } finally {
    clearTimeout(timer)
    // What streams is not read: only that it began matters.
    incoming.abort()
  }
}

t.test('whatever is asked, there is an answer and no accident', async (t) => {
  const world = await createFrontWorld()
  t.teardown(() => world.close())
  t.comment(`TROUPE_SEED=${seed} TROUPE_FUZZ_RUNS=${runs}`)
  const { status } = await world.request('POST', definitionsPath, {
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(definitionOf(widgetDefinition)),
  })
  t.equal(status, 201)
  await fc.assert(
    fc.asyncProperty(fuzzRequests, async (request) => {
      const reply = await answerOf(world, request)
      const accident = world.logs.splice(0).find(({ level }) => level === 'error')
      if (accident) throw new Error(`${accident.message}: ${JSON.stringify(accident)}`)
      if (reply.type === 'cut') throw new Error('cut off')
    }),
    { seed, numRuns: runs },
  )
  t.equal((await world.request('GET', '/readyz')).text, 'ok')
})
