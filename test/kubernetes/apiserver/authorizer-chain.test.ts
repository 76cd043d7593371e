/** The AlwaysAllow, AlwaysDeny and Webhook authorization modes, with an in-memory webhook and a clock that the test sets. */
import t from 'tap'
import type { Clock } from '../../../src/base/clock.js'
import { silentLogger } from '../../../src/base/log.js'
import type { Authorizer } from '../../../src/kubernetes/apiserver/authz/authorizer.js'
import { createAuthorizerChain } from '../../../src/kubernetes/apiserver/authz/chain.js'
import { retryWhenResolved } from '../../../src/kubernetes/apiserver/authz/pending-decision.js'
import type { AccessWebhookSettings, AuthorizerSettings } from '../../../src/kubernetes/apiserver/authz/protocol.js'
import { createAccessWebhook } from '../../../src/kubernetes/apiserver/authz/webhook.js'

const webhook: AccessWebhookSettings = {
  type: 'Webhook',
  name: 'test',
  endpoint: { url: 'https://webhook.invalid/' },
  version: 'v1',
  timeoutMs: 30_000,
  authorizedMs: 300_000,
  unauthorizedMs: 30_000,
  onError: 'NoOpinion',
  conditions: [],
}

function harness(...modes: AuthorizerSettings[]) {
  const state = { now: 0, calls: 0, status: {} }
  const resets = { state: { phase: 'running', resets: 0 } }
  const clock = { monotonic: () => state.now } as Clock
  const outbound = {
    async request() {
      state.calls++
      return { status: 200, body: JSON.stringify({ status: state.status }) }
    },
  }
  const emptyRbac: Authorizer = { authorize: () => ({ allowed: false, reason: '' }), rulesFor: () => [] }
  const chain = createAuthorizerChain(emptyRbac, modes, (settings) =>
    createAccessWebhook({ settings, clock, log: silentLogger, resets, outbound }),
  )
  const decide = async (name = 'bob', groups: string[] = []) =>
    retryWhenResolved(() => chain.authorize({ user: { name, groups }, verb: 'get', path: '/metrics' }))
  return { state, resets, decide }
}

t.test('AlwaysDeny allows only system:masters, and leaves the decision to later authorizers', async (t) => {
  const { decide } = harness({ type: 'AlwaysDeny' })
  t.strictSame(await decide(), { allowed: false, reason: 'Everything is forbidden.' })
  t.equal((await decide('admin', ['system:masters'])).allowed, true)
  t.equal((await harness({ type: 'AlwaysDeny' }, { type: 'AlwaysAllow' }).decide()).allowed, true)
})

t.test('a webhook response that both allows and denies is a denial with an error', async (t) => {
  const { state, decide } = harness(webhook, { type: 'AlwaysAllow' })
  state.status = { allowed: true, denied: true }
  t.has(await decide(), { allowed: false, denied: true, error: 'webhook subject access review returned both allow and deny response' })
})

t.test("a webhook's denial ends the chain, and no opinion continues it", async (t) => {
  const { state, decide } = harness(webhook, { type: 'AlwaysAllow' })
  state.status = { allowed: false }
  t.equal((await decide('alice')).allowed, true)
  state.status = { allowed: false, denied: true, reason: 'suspended' }
  t.strictSame(await decide('bob'), { allowed: false, denied: true, reason: 'suspended' })
})

t.test("a reset forgets the webhook's responses", async (t) => {
  const { state, resets, decide } = harness(webhook)
  state.status = { allowed: true }
  t.equal((await decide()).allowed, true)
  state.status = { allowed: false }
  resets.state = { phase: 'running', resets: 1 }
  t.equal((await decide()).allowed, false)
})

for (const [allowed, ttlMs] of [
  [true, webhook.authorizedMs],
  [false, webhook.unauthorizedMs],
] as const)
  t.test(`a webhook response with allowed: ${allowed} is cached for its own TTL and user`, async (t) => {
    const { state, decide } = harness(webhook)
    state.status = { allowed }
    t.equal((await decide()).allowed, allowed)
    state.status = { allowed: !allowed }
    state.now = ttlMs - 1
    t.equal((await decide()).allowed, allowed, 'before it expires')
    t.equal(state.calls, 1)
    t.equal((await decide('alice')).allowed, !allowed, 'another user')
    state.now = ttlMs + 1
    t.equal((await decide()).allowed, !allowed, 'after it expires')
    t.equal(state.calls, 3)
  })
