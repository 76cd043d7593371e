// Before the package loads, as with `fakeTimers: { enableGlobally: true }`.
jest.useFakeTimers({ now: 0 })
jest.setTimeout(120_000)

const { pathToFileURL } = require('node:url')
const troupe = require('troupe')
const sim = require('troupe/sim')

test('a cluster', async () => {
  await require('./scenario.cjs')(troupe)
  expect(Date.now()).toBe(0)
})

test('a store', async () => {
  const store = await troupe.createStore({ replicas: 1 })
  await store.stop()
  expect(store.etcd.endpoints).toHaveLength(1)
})

test('a simulation from an ES module', async () => {
  expect(sim.CodedError).toBe(troupe.CodedError)
  expect(await sim.simulate(pathToFileURL(`${__dirname}/simulation.mjs`))).toMatchObject({ ok: true })
})
