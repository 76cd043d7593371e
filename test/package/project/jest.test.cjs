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
  expect(await sim.simulate(pathToFileURL(`${__dirname}/simulation.mjs`))).toMatchObject({ outcome: 'passed' })
})

test("results and errors belong to Jest's sandbox", async () => {
  const error = await troupe.createCluster({ nodes: 'one' }).catch((error) => error)
  expect(error).toBeInstanceOf(Error)
  expect(error.stack).toMatch(/at (async )?(\w+\.)?createCluster .*troupe\/dist\/src\//)
  const cluster = await troupe.createCluster({ nodes: 0, replicas: 1, runtime: 'sim' })
  try {
    const [stored] = await cluster.apply('apiVersion: v1\nkind: ConfigMap\nmetadata: { name: one }\ndata: { a: b }\n')
    expect(stored.data).toStrictEqual({ a: 'b' })
  } finally {
    await cluster.stop()
  }
})

test('every module and dependency loads, also those that load on first use', () => {
  const { load } = require('./node_modules/troupe/dist/src/commonjs/loader.cjs')
  const { modules, packages } = require('./node_modules/troupe/dist/src/commonjs/index.json')
  for (const file of [...Object.keys(modules), ...Object.values(packages)])
    expect([file, ...Object.entries(load(file)).filter(([, value]) => value === undefined)]).toEqual([file])
})
