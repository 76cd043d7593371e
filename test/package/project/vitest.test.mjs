import { expect, test, vi } from 'vitest'
import scenario from './scenario.cjs'

// Before the package loads, as in a setup file.
vi.useFakeTimers({ now: 0 })
const troupe = await import('troupe')

test('a cluster', () => scenario(troupe), 120_000)

test('a store', async () => {
  const store = await troupe.createStore({ replicas: 1 })
  await store.stop()
  expect(store.etcd.endpoints).toHaveLength(1)
}, 120_000)
