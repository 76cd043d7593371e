import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { test } from 'node:test'
import * as troupe from 'troupe'
import scenario from './scenario.cjs'

test('a cluster', async (t) => {
  t.mock.timers.enable()
  await scenario(troupe)
})

test('require and import share one instance', () => {
  assert.equal(createRequire(import.meta.url)('troupe').CodedError, troupe.CodedError)
})
