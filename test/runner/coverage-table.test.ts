import { resolve } from 'node:path'
import t from 'tap'
import { coverageTable } from './coverage-table.js'

const counts = (covered: number, total: number) => ({ lines: { covered, total } })

t.test('a folder adds up the lines of all its files, and rounds down', async (t) => {
  const summary = {
    total: counts(1, 1),
    [resolve('src/store/wal/a.ts')]: counts(999, 999),
    [resolve('src/store/b.ts')]: counts(0, 1),
    [resolve('src/kernel/a.ts')]: counts(0, 500),
    [resolve('src/a.ts')]: counts(1, 500),
    [resolve('dist/src/chunk.js')]: counts(7, 7),
  }
  t.strictSame(coverageTable(summary, resolve('src')).split('\n').slice(2), [
    '| `kernel` | 500 | 0 % |',
    '| `store` | 1,000 | 99 % |',
    '| All | 2,000 | 50 % |',
  ])
})

t.test('a report without sources is an error', async (t) => {
  t.throws(() => coverageTable({ total: counts(0, 0) }, resolve('src')), /The coverage report has no file in/)
})
