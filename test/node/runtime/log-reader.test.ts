import { appendFileSync, renameSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { readLogFile } from '../../../src/node/runtime/drivers/log-reader.js'

t.test('a tail leaves out lines written while it is read', async (t) => {
  const path = join(t.testdir({ log: 'one\ntwo\n' }), 'log')
  let text = ''
  for await (const chunk of readLogFile(path, {
    follow: false,
    tailLines: 1,
    finished: () => false,
    signal: new AbortController().signal,
  })) {
    if (!text) appendFileSync(path, 'three\n')
    text += Buffer.from(chunk)
  }
  t.equal(text, 'two\n')
})

const options = { follow: false, finished: () => true, signal: new AbortController().signal }

t.test('a follower that is two rotations behind misses nothing', async (t) => {
  const path = join(t.testdir({ log: 'a' }), 'log')
  let text = ''
  for await (const chunk of readLogFile(path, { ...options, follow: true })) {
    if (!text) {
      appendFileSync(path, 'b')
      renameSync(path, `${path}.2`)
      appendFileSync(`${path}.1`, 'c')
      appendFileSync(path, 'd')
    }
    text += Buffer.from(chunk)
  }
  t.equal(text, 'abcd')
})

t.test('rotated files are read only back to `since`', async (t) => {
  const path = join(t.testdir({ 'log.2': 'a', 'log.1': 'b', log: 'c' }), 'log')
  utimesSync(`${path}.2`, 10, 10)
  for (const [since, expected] of [
    [undefined, 'c'],
    [60_000, 'bc'],
    [0, 'abc'],
  ]) {
    let text = ''
    for await (const chunk of readLogFile(path, { ...options, since })) text += Buffer.from(chunk)
    t.equal(text, expected)
  }
})
