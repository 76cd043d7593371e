import { appendFileSync } from 'node:fs'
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
