/** `npm run conformance`: runs Kubernetes' e2e suite against a new cluster. test/README.md describes the options. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { Command, Option } from 'commander'
import { runOnCluster } from './cluster.js'
import { readReport, withRun } from './results.js'

const root = resolve(import.meta.dirname, '../../..')
const cli = join(root, 'dist/src/cli/main.js')
const suites = {
  conformance: 'Conformance',
  extended: [
    '(sig-apps || sig-api-machinery || sig-auth || sig-cli || sig-node || sig-network || sig-scheduling || sig-storage)',
    '!Conformance && !Disruptive && !Flaky && Feature: isEmpty',
  ].join(' && '),
}

const program = new Command('npm run conformance --')
  .argument('<e2e.test>', 'Path of the suite binary')
  .argument('[focus]', 'Run only specs that match this regular expression; the run is not recorded')
  .option('--images <dir>', 'Import the .tar image archives of this directory and forbid pulls')
  .addOption(new Option('--runtime <name>', 'Container runtime (default: oci with --images, else process)').env('CONFORMANCE_RUNTIME'))
  .addOption(
    new Option('--parallel <n>', 'Specs at a time; needs ginkgo beside e2e.test (default: 4 if present)').env('CONFORMANCE_PARALLEL'),
  )
  .addOption(new Option('--suite <name>', 'Specs to run').choices(Object.keys(suites)).default('conformance'))
  .option('--skip <pattern>', 'Leave out specs that match; recorded with the command')
  .option('--kill-every <seconds>', 'Kill a random active actor at this interval')
  .option('--report <file>', "Keep Ginkgo's JSON report")
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse()
const [binary, focus] = [resolve(program.args[0]), program.args[1]]
const ginkgo = join(dirname(binary), 'ginkgo')
const {
  images,
  runtime = images ? 'oci' : 'process',
  parallel = existsSync(ginkgo) ? '4' : '1',
  suite,
  skip,
  report,
  killEvery,
} = program.opts()
if (parallel !== '1' && !existsSync(ginkgo)) program.error(`--parallel needs ${ginkgo}`)
if (killEvery && !(Number(killEvery) > 0 && suite === 'conformance'))
  program.error('--kill-every needs a positive number and the conformance suite')
if (images && runtime !== 'oci') program.error('--images needs the oci runtime')

function describeImages(): string {
  if (runtime !== 'oci') return `none were run; the ${runtime} runtime used a stand-in for every image`
  if (!images) return 'pulled from their registries'
  const note = join(images, 'IMAGES.txt')
  if (!existsSync(note)) throw new Error(`Write ${note}: say where the archives came from and which are stand-ins`)
  return readFileSync(note, 'utf8').trim().replaceAll('\n', '\n  ')
}

function suiteCommand(reportFile: string): string[] {
  const selection = [`label-filter=${suites[suite]}`, ...(focus ? [`focus=${focus}`] : []), ...(skip ? [`skip=${skip}`] : [])]
  const flags = [...selection, `json-report=${reportFile}`, 'no-color', 'silence-skips', 'timeout=6h']
  const own = ['--provider=skeleton', '--disable-log-dump']
  if (parallel === '1') return [binary, ...flags.map((flag) => `--ginkgo.${flag}`), ...own]
  return [ginkgo, `--procs=${parallel}`, ...flags.map((flag) => `--${flag}`), binary, '--', ...own]
}

async function run(directory: string): Promise<number> {
  if (images) Object.assign(process.env, { TROUPE_IMAGE_DIR: join(directory, 'images'), TROUPE_REGISTRY_MIRRORS: '*=off' })
  const record = {
    commit: execFileSync('git', ['describe', '--always', '--dirty'], { cwd: root, encoding: 'utf8' }).trim(),
    date: new Date().toISOString().slice(0, 10),
    runtime,
    images: describeImages(),
    command: `npm run conformance -- e2e.test --suite ${suite} ${images ? '--images DIR' : `--runtime ${runtime}`} --parallel ${parallel}${killEvery ? ` --kill-every ${killEvery}` : ''}${skip ? ` --skip '${skip}'` : ''}`,
  }
  for (const archive of images ? readdirSync(images).filter((name) => name.endsWith('.tar')) : [])
    execFileSync(process.execPath, [cli, 'image', 'import', join(images, archive)], { stdio: ['ignore', 2, 2] })
  const reportFile = resolve(report ?? join(directory, 'report.json'))
  rmSync(reportFile, { force: true })
  const startedAt = Date.now()
  const { status, kills, crashes } = await runOnCluster(suiteCommand(reportFile), {
    runtime,
    directory,
    killEverySeconds: Number(killEvery ?? 0),
  })
  const specs = readReport(reportFile)
  for (const { state, name, message } of specs)
    console.log(`${state}  ${name}${message && `\n    ${message.slice(0, 600).replaceAll('\n', '\n    ')}`}`)
  if (!focus) {
    const page = join(root, 'docs/results.md')
    const minutes = Math.round((Date.now() - startedAt) / 60_000)
    writeFileSync(
      page,
      withRun(readFileSync(page, 'utf8'), killEvery ? `${suite} with kills` : suite, { ...record, minutes, kills, crashes, specs }),
    )
  }
  return status === 0 && specs.every(({ state }) => state !== 'failed') ? 0 : 1
}

const directory = mkdtempSync(join(tmpdir(), 'conformance-'))
try {
  process.exitCode = await run(directory)
} catch (error) {
  console.error(error.message)
  process.exitCode = 1
} finally {
  rmSync(directory, { recursive: true, force: true })
}
