/** The digests of a hunt's inputs, and the learning file, in which a hunt saves its runs without faults for reuse. */
import { chmodSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { differingInputs } from '../../../src/faults/verdicts/search/shard.js'
import { identify, identifyWithPasswords } from '../../../src/finders/hunt/drivers/input-digests.js'
import { readLearning, writeLearning } from '../../../src/finders/hunt/drivers/learning-file.js'
import { localKey, sharedKey } from '../../../src/finders/hunt/drivers/learning-key.js'
import { resolveSettings } from '../../../src/finders/hunt/options.js'
import { fingerprintOf, readEarlier } from '../../../src/finders/hunt/search/resume.js'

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
    differingInputs([await identityOf(optionsIn('b')), await identityOf({ ...optionsIn('a'), ...options }, more)])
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
    const before = await identityOf(optionsIn('a'))
    writeFileSync(join(dir, 'a', name), '2')
    t.same(differingInputs([before, await identityOf(optionsIn('a'))]), parts, name)
  }
})

t.test('no digest confirms a guess of a password', async (t) => {
  const values = join(t.testdir(), 'values.yaml')
  const identities = async (password, user = 'app') => {
    writeFileSync(values, `db:\n  user: ${user}\n  rootPassword: "${password}"\n`)
    const options = {
      command: ['operator', '--db-password', password, `--db=postgres://${user}:${password}@db/shop`],
      ...{ chart: 'repo/chart', values: [values], set: [`auth.password=${password},auth.user=${user}`] },
    }
    const manifests = [
      { kind: 'Secret', metadata: { name: user }, data: { root: btoa(password) } },
      { kind: 'Pod', spec: { containers: [{ env: [{ name: 'DB_PASS', value: password }] }] } },
    ]
    const workload = [{ spec: { user, password } }]
    return { ...(await identityOf(options, { manifests, workload })), fingerprint: fingerprintOf(resolveSettings(options), workload) }
  }
  const first = await identities('Summer2026')
  t.strictSame(await identities('Winter@2027'), first)
  t.strictSame(differingInputs([await identities('Summer2026', 'other'), first]), Object.keys(first), 'what is beside it still counts')
})

t.test('a hunt resumes a result whose digests cover a password', async (t) => {
  const resume = async (password) => {
    const settings = resolveSettings({ chart: 'repo/chart', set: [`password=${password}`] })
    const digestsWithPasswords = () => identifyWithPasswords(settings, contents)
    return readEarlier(stored, { settings, inputs: [], digests: await identify(settings, contents), digestsWithPasswords })
  }
  // These were computed with the password in the inputs, as in 0.5.0.
  const digests = { operator: '656bf38c9180819f', manifests: '3e674208eaa44dc4', workload: 'dd59d923b23f77bf', options: '085e9dff5978b44c' }
  const stored = { verdict: 'passed', command: [], notes: [], varying: [], findings: [], points: [], fingerprint: '2702cb17568a', digests }
  await t.resolves(resume('Summer2026'))
  await t.rejects(resume('Winter2027'), { code: 'InvalidOption' })
})

t.test('the file can be read only with the same inputs and the same key', async (t) => {
  const path = join(t.testdir(), 'learning')
  const identity = { digests: await identityOf({ command: ['operator'] }), secret: async () => 'the key' }
  const request = { label: 'create secrets' }
  const data = { url: 'db://app:password@host' }
  const learning = { requests: [request], writes: [request], pausesMs: new Map([[1, 2]]), data, output: 'printed-by-check' }
  t.equal(await readLearning(path, identity), undefined)
  await writeLearning(path, learning, identity)
  const read = await readLearning(path, identity)
  t.strictSame(read, learning)
  t.equal(read.requests[0], read.writes[0])

  const file = readFileSync(path)
  for (const text of [data.url, learning.output, 'the key']) t.notOk(file.includes(text), text)
  if (process.platform !== 'win32') t.equal(statSync(path).mode & 0o777, 0o600)
  t.match(await readLearning(path, { ...identity, secret: async () => 'a guess' }), /key of another machine.*TROUPE_HUNT_KEY/)
  t.equal(await readLearning(path, { ...identity, digests: await identityOf({ command: ['other'] }) }), 'these have changed: operator')
  const flipped = Buffer.from(file)
  flipped[flipped.length - 9] ^= 1
  for (const damaged of [flipped, file.subarray(0, -1), file.subarray(0, file.indexOf('\n') + 3), '', 'null\n', '{"points": []}\n']) {
    writeFileSync(path, damaged)
    t.match(await readLearning(path, identity), 'it is damaged')
  }
  writeFileSync(path, Buffer.from(file.toString('latin1').replace('"troupeVersion":"', '$&9'), 'latin1'))
  t.equal(await readLearning(path, identity), 'another version of Troupe wrote it')
})

t.test('the local key belongs to one user and one working directory', async (t) => {
  const dir = t.testdir()
  const together = await Promise.all(Array.from({ length: 8 }, () => localKey(join(dir, 'a'), '/project')))
  t.equal(new Set(together).size, 1, 'hunts that start together agree')
  t.not(await localKey(join(dir, 'b'), '/project'), together[0])
  t.not(await localKey(join(dir, 'a'), '/other'), together[0])
  if (process.platform !== 'win32') t.equal(statSync(join(dir, 'a/hunt.key')).mode & 0o777, 0o600)
  writeFileSync(join(dir, 'a/hunt.key'), '')
  await t.rejects(localKey(join(dir, 'a'), '/project'), /damaged/)
})

t.test('a shared key must be long, and an empty one counts as none', async (t) => {
  t.equal(sharedKey({ TROUPE_HUNT_KEY: '' }), undefined)
  t.equal(sharedKey({ TROUPE_HUNT_KEY: 'k'.repeat(32) }), 'k'.repeat(32))
  t.throws(() => sharedKey({ TROUPE_HUNT_KEY: 'guessable' }), { code: 'InvalidOption' })
})
