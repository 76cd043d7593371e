import t from 'tap'
import { until } from './until.js'

t.test('undefined, false and empty text mean "not yet", and zero is a result', async (t) => {
  const results = [undefined, false, '', 'text', 0]
  t.equal(await until('some text', () => results.shift()), 'text')
  t.equal(await until('a number', () => results.shift()), 0)
  await t.rejects(
    until('output', () => '', 0),
    /in vain: output/,
  )
})
