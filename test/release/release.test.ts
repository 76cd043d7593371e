/** The release script, on a small repository whose checks only log their arguments. git and npm are the real ones. */
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import t from 'tap'

const script = resolve(import.meta.dirname, '../../../test/release/main.mjs')
t.setTimeout(300_000)

/** Logs its arguments, and fails if they equal $FAIL. */
const step = '#!/bin/sh\necho "$*" >> "$LOG"\n[ "$*" != "$FAIL" ]\n'
const readmeTest = `
const { version } = require(process.env.TROUPE_TEST_PACKAGE + '/package.json')
require('node:fs').appendFileSync(process.env.LOG, 'examples on ' + version + (process.getuid() === 0 ? ' as root' : '') + '\\n')
process.exit(process.env.FAIL === 'examples' ? 1 : 0)`
const scripts = {
  conformance: 'echo recorded >> docs/results.md && ./step conformance',
  site: './step site',
  build: 'mkdir -p dist/test/docs && cp readme.cjs dist/test/docs/readme.test.js',
  prepublishOnly: './step publish',
}
const files = {
  'package.json': JSON.stringify({ name: 'troupe', version: '0.9.0', scripts }),
  'package-lock.json': JSON.stringify({ name: 'troupe', version: '0.9.0', lockfileVersion: 3, packages: { '': { version: '0.9.0' } } }),
  'src/base/version.ts': "export const troupeVersion: string = '0.9.0'\nconst first = '0.9.0'\n",
  'README.md': 'npm install troupe-0.9.0.tgz\n',
  'docs/changelog.md': '# Changelog\n\n## Unreleased\n\n## 0.9.0\n',
  'docs/results.md': '',
  '.gitignore': 'dist\nnode_modules\n',
  '.npmrc': 'audit=false\nupdate-notifier=false\n',
  '.ci/run': '#!/bin/sh\nexec ./step ci $(echo "$@" | sed "s|=/.*/.git/|=|")\n',
  step,
  'readme.cjs': readmeTest,
  'e2e.test': '',
}

function createRepository(t) {
  const scratch = mkdtempSync(join(tmpdir(), 'troupe-release-test-'))
  t.teardown(() => rmSync(scratch, { recursive: true, force: true }))
  const [cwd, log] = [join(scratch, 'repository'), join(scratch, 'log')]
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, name)), { recursive: true })
    writeFileSync(join(cwd, name), text, { mode: 0o755 })
  }
  const inherited = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(GIT_|NODE_OPTIONS|npm_)/.test(name)))
  const env = { ...inherited, GIT_CONFIG_GLOBAL: '/dev/null', LOG: log, npm_config_audit: 'false' }
  const git = (...args) => execFileSync('git', args, { cwd, env, encoding: 'utf8' }).trim()
  git('init', '--quiet', '--initial-branch', 'main')
  git('config', 'user.name', 'test')
  git('config', 'user.email', 'test@example.com')
  git('add', '.')
  git('commit', '--quiet', '--message', 'Start')
  function release(args, FAIL = '') {
    // The examples run as another user, who must be able to log.
    writeFileSync(log, '')
    chmodSync(log, 0o666)
    chmodSync(scratch, 0o755)
    const result = spawnSync(process.execPath, [script, ...args], { cwd, env: { ...env, FAIL }, encoding: 'utf8' })
    return { ...result, steps: readFileSync(log, 'utf8').split('\n').filter(Boolean) }
  }
  return { cwd, git, release, read: (name) => readFileSync(join(cwd, name), 'utf8') }
}

const resume = '--resume=release-0.10.0/tests.tsv'
const longSteps = [`ci --full ${resume}`, `ci --full ${resume} mutants stock-linux windows`, 'conformance e2e.test --parallel 2']
const finalSteps = ['ci', 'site', 'examples on 0.10.0']
const args = ['0.10.0', 'e2e.test', '--parallel', '2']

t.test('a failed check stops the release without a tag, and a later run continues there and publishes nothing', async (t) => {
  const { cwd, git, release, read } = createRepository(t)
  const [defaultSuites, otherSuites, conformance] = longSteps
  const attempts = [
    [defaultSuites, [defaultSuites]],
    [otherSuites, [defaultSuites, otherSuites]],
    [conformance, [otherSuites, conformance]],
    ['ci', [conformance, 'ci']],
    ['site', ['ci', 'site']],
    ['examples', finalSteps],
  ]
  for (const [failing, expected] of attempts) {
    const { status, stdout, steps } = release(args, failing)
    t.same({ status, stdout, steps, tags: git('tag') }, { status: 1, stdout: '', steps: expected, tags: '' }, failing)
    git('checkout', '--quiet', '.')
  }
  const { status, stdout, stderr, steps } = release(args)
  t.equal(status, 0, stderr)
  t.same(steps, finalSteps)
  t.match(stdout, /^git push origin main v0\.10\.0\nnpm publish .*troupe-0\.10\.0\.tgz\n$/)
  t.ok(existsSync(join(cwd, 'dist/troupe-0.10.0.tgz')))
  t.equal(git('describe', '--dirty'), 'v0.10.0')
  t.equal(git('log', '--format=%s', '--', 'package.json'), 'Set the version to 0.10.0\nStart')
  t.equal(JSON.parse(read('package-lock.json')).version, '0.10.0')
  t.equal(read('src/base/version.ts'), "export const troupeVersion: string = '0.10.0'\nconst first = '0.9.0'\n")
  t.equal(read('README.md'), 'npm install troupe-0.10.0.tgz\n')
  t.equal(read('docs/changelog.md'), '# Changelog\n\n## 0.10.0\n\n## 0.9.0\n')
  t.match(release(args), { status: 2, stderr: 'v0.10.0 exists already' })
})

t.test('a release that cannot start names the reason and changes nothing', async (t) => {
  const { cwd, git, release } = createRepository(t)
  function refuses(given, reason) {
    const state = () => [git('rev-parse', 'HEAD'), git('diff')]
    const before = state()
    const { status, stderr, steps } = release(given)
    t.same([status, steps, state()], [2, [], before], reason)
    t.match(stderr, reason)
  }
  refuses([], 'Usage')
  refuses(['v1.0.0', 'e2e.test'], 'Usage')
  refuses(['1.0.0', 'missing'], 'missing does not exist')
  refuses(['0.8.0', 'e2e.test'], 'lower than the current version')
  refuses(['0.9.0', 'e2e.test'], 'unreleased changes')
  writeFileSync(join(cwd, 'docs/changelog.md'), '# Changelog\n')
  refuses(args, 'uncommitted changes')
  git('commit', '--quiet', '--all', '--message', 'Empty the changelog')
  refuses(args, 'docs/changelog.md does not contain "## Unreleased"')
  git('switch', '--quiet', '--create', 'other')
  refuses(args, 'from the branch main')
})
