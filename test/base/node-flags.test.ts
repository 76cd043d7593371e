import t from 'tap'
import { heapLimitWarning, pnpFlags } from '../../src/base/node-flags.js'

t.test("only Yarn's loaders are passed on, also from one thread to the next", async (t) => {
  const NODE_OPTIONS = '--inspect -r ts-node/register --require "/my app/.pnp.cjs" --experimental-loader file:///my%20app/.pnp.loader.mjs'
  const flags = ['--require=/my app/.pnp.cjs', '--experimental-loader=file:///my%20app/.pnp.loader.mjs']
  const passed = pnpFlags({ env: { NODE_OPTIONS }, execArgv: ['--import', 'tsx', '--require=/a/not.pnp.cjs'] })
  t.same(passed.slice(0, -1), flags)
  t.match(passed.at(-1), /^--experimental-loader=data:/)
  t.same(pnpFlags({ env: { NODE_OPTIONS: '' }, execArgv: passed }), passed)
  t.same(pnpFlags({ env: {}, execArgv: ['-r', './.pnp.cjs'] }), ['--require=./.pnp.cjs'])
  t.same(pnpFlags({ env: {}, execArgv: [] }), [])
})

t.test("a flag that replaces the threads' heap limits is reported", async (t) => {
  const warningOf = (NODE_OPTIONS: string, ...execArgv: string[]) => heapLimitWarning({ env: { NODE_OPTIONS }, execArgv })
  t.match(warningOf('--max_old_space_size=4096'), '--max_old_space_size=4096 replaces')
  t.match(warningOf('--max-old-space-size=4096', '--max-old-space-size=100'), '=100 replaces')
  t.equal(warningOf('--max-old-space-size=4096', '--max-old-space-size=0'), undefined)
  t.equal(warningOf('--max-semi-space-size=64'), undefined)
})
