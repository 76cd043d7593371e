/** The digests of a hunt's inputs, and the learning file, in which a hunt saves its runs without faults for reuse. */
import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { differingInputs } from '../../src/checks/search/shard.js'
import { identify } from '../../src/hunt/drivers/input-digests.js'
import { readLearning, writeLearning } from '../../src/hunt/drivers/learning-file.js'
import { resolveSettings } from '../../src/hunt/options.js'

const contents = { manifests: [], workload: [], workloadCommand: [] }
const identityOf = (options, more = {}) => identify(resolveSettings(options), { ...contents, ...more })

t.test('a digest changes with what is tested, and with nothing else', async (t) => {
  const files = { manager: '1', 'main.py': '1', 'config.yaml': '1', 'state.json': '1', 'image.tar': '1', 'check.sh': '1' }
  const chart = { 'Chart.yaml': '1', templates: { deep: { 'a.yaml': '1' } }, 'hunt.xml': '1' }
  const dir = t.testdir({ a: { ...files, chart }, b: structuredClone({ ...files, chart }) })
  const optionsIn = (folder) => {
    const file = (name) => join(dir, folder, name)
    chmodSync(file('manager'), 0o755)
    return {
      command: [file('manager'), `--config=${file('config.yaml')}`, `python3 '${file('main.py')}'`, join(dir, 'a/state.json')],
      check: ['sh', '-c', `sh ${file('check.sh')} | sort`],
      chart: file('chart'),
      images: [file('image.tar')],
    }
  }
  const changes = async (options, more?) =>
    differingInputs([(await identityOf(optionsIn('b'))).digests, (await identityOf({ ...optionsIn('a'), ...options }, more)).digests])
  t.same(await changes({ shard: '1/2', jobs: 1, budgetMs: 1, learning: 'file' }), [], 'the same files in another folder')
  t.same(await changes({ ignore: ['Secret'] }), ['options'])
  t.same(await changes({}, { manifests: [{}] }), ['manifests'])
  t.same(await changes({}, { workload: [{}] }), ['workload'])
  const expected = {
    ...Object.fromEntries(
      ['manager', 'main.py', 'config.yaml', 'image.tar', 'chart/templates/deep/a.yaml'].map((name) => [name, ['operator']]),
    ),
    'check.sh': ['options'],
    'state.json': [],
    'chart/hunt.xml': [],
  }
  for (const [name, parts] of Object.entries(expected)) {
    const before = (await identityOf(optionsIn('a'))).digests
    writeFileSync(join(dir, 'a', name), '2')
    t.same(differingInputs([before, (await identityOf(optionsIn('a'))).digests]), parts, name)
  }
})

t.test('the file can be read only with the same inputs', async (t) => {
  const path = join(t.testdir(), 'learning')
  const identity = await identityOf({ command: ['operator'] })
  const request = { label: 'create secrets' }
  const env = { TOKEN: 'token-from-the-environment', UNUSED: 'not-in-the-runs' }
  const data = { url: Buffer.from(`a${env.TOKEN}@host`).toString('base64') }
  const learning = { requests: [request], writes: [request], pausesMs: new Map([[1, 2]]), data, output: 'printed-by-check' }
  t.equal(await readLearning(path, identity, env), undefined)
  await writeLearning(path, learning, identity, env)
  const read = await readLearning(path, identity, { ...env, UNUSED: 'another value' })
  t.strictSame(read, learning)
  t.equal(read.requests[0], read.writes[0])

  const file = readFileSync(path)
  for (const text of [data.url, learning.output, env.TOKEN, identity.secret]) t.notOk(file.includes(text), text)
  t.match(await readLearning(path, identity, { TOKEN: 'a guess' }), /variables has changed: TOKEN$/)
  t.match(await readLearning(path, { ...identity, secret: 'a guess' }, env), 'it is damaged')
  t.equal(await readLearning(path, await identityOf({ command: ['other'] }), env), 'these have changed: operator')
  const flipped = Buffer.from(file)
  flipped[flipped.length - 9] ^= 1
  for (const damaged of [flipped, file.subarray(0, -1), file.subarray(0, file.indexOf('\n') + 3), '', 'null\n', '{"points": []}\n']) {
    writeFileSync(path, damaged)
    t.match(await readLearning(path, identity, env), 'it is damaged')
  }
  writeFileSync(path, Buffer.from(file.toString('latin1').replace('"troupeVersion":"', '$&9'), 'latin1'))
  t.equal(await readLearning(path, identity, env), 'another version of Troupe wrote it')
})
