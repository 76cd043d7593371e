/**
 * `npm run release -- X.Y.Z PATH/e2e.test [OPTIONS]` sets the version, runs every check, packs the tarball and tags the commit. It pushes and
 * publishes nothing. The arguments after the version go to `npm run conformance`. It exits with 1 if a step fails, and with 2 if it cannot
 * start. After a failure, commit the fix, discard any change to docs/results.md, and run it again with the same version. The long steps and
 * the test files that have passed are not repeated. They are listed in .git/release-X.Y.Z/.
 */
import { spawnSync } from 'node:child_process'
import { appendFileSync, chmodSync, copyFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import semver from 'semver'

const [version, ...conformanceArguments] = process.argv.slice(2)
const tag = `v${version}`
const tarball = `troupe-${version}.tgz`
const nobody = { uid: 65534, gid: 65534 }
/** With these, a test that lacks a tool fails instead of being skipped. */
const strict = { ...process.env, CI: '1', TROUPE_REQUIRE_TOOLS: '1' }

/** Throws if the command fails. Its output goes to stderr, unless `stdio` captures it. */
function run([command, ...args], options = {}) {
  const { status, signal, error, stdout } = spawnSync(command, args, { encoding: 'utf8', stdio: ['ignore', 2, 2], ...options })
  if (status !== 0) throw new Error(`"${[command, ...args].join(' ')}" failed: ${error?.message ?? signal ?? `exit code ${status}`}`)
  return stdout?.trim()
}
const git = (...args) => run(['git', ...args], { stdio: ['ignore', 'pipe', 2] })
const read = (file) => readFileSync(file, 'utf8')
const current = JSON.parse(read('package.json')).version

/** The replacements that set the version outside package.json and its lock file, as [file, old text, new text]. */
const edits = [
  ['src/base/version.ts', `troupeVersion: string = '${current}'`, `troupeVersion: string = '${version}'`],
  ['README.md', `troupe-${current}.tgz`, tarball],
  ['docs/changelog.md', '\n## Unreleased\n', `\n## ${version}\n`],
]

/** Returns why the release cannot start, if there is a reason. Nothing has been changed at this point. */
function refusal() {
  const [suite] = conformanceArguments
  if (semver.valid(version) !== version || !suite) return 'Usage: npm run release -- X.Y.Z PATH/e2e.test [OPTIONS OF npm run conformance]'
  if (!existsSync(suite)) return `The conformance suite ${suite} does not exist.`
  if (semver.lt(version, current)) return `${version} is lower than the current version, ${current}.`
  if (git('branch', '--show-current') !== 'main') return 'A release is made from the branch main.'
  if (git('status', '--porcelain') !== '') return 'The checkout has uncommitted changes.'
  if (git('tag', '--list', tag) !== '') return `The tag ${tag} exists already.`
  if (version === current)
    return read('docs/changelog.md').includes('\n## Unreleased\n')
      ? `The changelog has unreleased changes after ${version}. Choose a higher version, or move them to its section.`
      : undefined
  const [file, text] = edits.find(([name, old]) => !read(name).includes(old)) ?? []
  return file && `${file} does not contain "${text.trim()}".`
}

function setVersion() {
  if (version === current) return
  run(['npm', 'version', '--no-git-tag-version', version])
  for (const [file, old, replacement] of edits) writeFileSync(file, read(file).replaceAll(old, replacement))
  git('commit', '--all', '--message', `Set the version to ${version}`, '--message', 'The checks of the release run on this commit.')
}

function runConformance() {
  const page = 'docs/results.md'
  run(['npm', 'run', 'conformance', '--', ...conformanceArguments])
  // A run of only some specs is not recorded.
  if (git('status', '--porcelain', page) === '') throw new Error(`The run was not recorded in ${page}. Leave out the focus pattern.`)
  git('commit', '--message', `Record conformance for ${version}`, '--message', 'The results must describe the released source.', page)
}

/** Packs a fresh clone, so that no ignored file of this checkout gets in. Then runs the README's examples on the installed tarball. */
function packAndTry(scratch) {
  const [clone, project] = [join(scratch, 'clone'), join(scratch, 'project')]
  git('clone', '--quiet', '.', clone)
  run(['npm', 'ci'], { cwd: clone })
  run(['npm', 'pack', '--pack-destination', scratch], { cwd: clone })
  mkdirSync(project)
  writeFileSync(join(project, 'package.json'), '{"private":true}')
  run(['npm', 'install', join(scratch, tarball)], { cwd: project })
  // `npm pack` builds without the tests, so build again to get readme.test.js.
  run(['npm', 'run', 'build'], { cwd: clone })
  const env = { ...strict, TROUPE_TEST_PACKAGE: join(project, 'node_modules/troupe') }
  run([process.execPath, join(clone, 'dist/test/docs/readme.test.js')], { cwd: project, env, ...(process.getuid?.() === 0 && nobody) })
  mkdirSync('dist', { recursive: true })
  copyFileSync(join(scratch, tarball), join('dist', tarball))
}

/** Wraps a step that takes too long to be repeated after each fix. `log` gets a line with the commit on which it passed. */
const untilPassed = (log, step) => (title) => {
  const prefix = `${title}: passed on `
  const lines = readFileSync(log, { encoding: 'utf8', flag: 'a+' }).split('\n')
  const earlier = lines.find((line) => line.startsWith(prefix))
  if (earlier) return console.error(earlier)
  step()
  appendFileSync(log, `${prefix}${git('rev-parse', '--short', 'HEAD')}\n`)
}

function release(scratch) {
  const progress = resolve(git('rev-parse', '--git-path', `release-${version}`))
  mkdirSync(progress, { recursive: true })
  const passedSteps = join(progress, 'steps')
  const runSuites = (...suites) => run(['.ci/run', '--full', `--resume=${join(progress, 'tests.tsv')}`, ...suites], { env: strict })
  const steps = {
    'Set the version': setVersion,
    'Run the default suites': untilPassed(passedSteps, () => runSuites()),
    'Run the other suites': untilPassed(passedSteps, () => runSuites('mutants', 'stock-linux', 'windows')),
    'Run the conformance suite': untilPassed(passedSteps, runConformance),
    // The remaining steps always run, so that they check the commit that is tagged.
    'Run the gate': () => run(['.ci/run'], { env: strict }),
    'Build the site': () => run(['npm', 'run', 'site']),
    "Pack, and run the README's examples without root": () => packAndTry(scratch),
    'Tag the commit': () => {
      if (git('status', '--porcelain') !== '') throw new Error('The checkout changed during the checks.')
      git('tag', '--annotate', '--message', `Troupe ${version}`, tag)
    },
  }
  for (const [title, step] of Object.entries(steps)) {
    console.error(`\n==> ${title}`)
    step(title)
  }
}

const reason = refusal()
if (reason) {
  console.error(reason)
  process.exit(2)
}
const scratch = mkdtempSync(join(tmpdir(), 'troupe-release-'))
try {
  // The examples run as another user.
  chmodSync(scratch, 0o755)
  release(scratch)
  console.error(`\n${tag} is ready, and nothing has been published. To publish it, run:`)
  console.log(`git push origin main ${tag}\nnpm publish ${resolve('dist', tarball)}`)
} catch (error) {
  console.error(`\nThe release stopped, and ${tag} was not tagged. ${error.message}`)
  process.exitCode = 1
} finally {
  rmSync(scratch, { recursive: true, force: true })
}
