import { appendFileSync, readdirSync, renameSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { removeLogs, rotateLogFile } from '../../../../src/kubernetes/node/runtime/drivers/log-file.js'
import { readLogFile } from '../../../../src/kubernetes/node/runtime/drivers/log-reader.js'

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

t.test("rotation uses upstream's names, keeps five files in order, and continues from numbered ones", async (t) => {
  const directory = t.testdir({ '1.log.2': 'a', '1.log.1': 'b', '1.log': 'c', '11.log': '' })
  const path = join(directory, '1.log')
  const rotateAndRead = async (letters) => {
    for (const letter of letters) {
      rotateLogFile(path, 5)
      appendFileSync(path, letter)
    }
    let text = ''
    for await (const chunk of readLogFile(path, { ...options, since: 0 })) text += Buffer.from(chunk)
    return text
  }
  t.equal(await rotateAndRead('d'), 'abcd')
  t.equal(await rotateAndRead('efgh'), 'defgh')
  t.match(readdirSync(directory).sort().join(), /^1\.log(,1\.log\.\d{8}-\d{6}){4},11\.log$/)
  await removeLogs(path)
  t.strictSame(readdirSync(directory), ['11.log'])
})
