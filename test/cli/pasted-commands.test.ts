/** Lines that Troupe prints, run by real shells. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { findTool } from '../../src/base/machine/host-tools.js'
import { shellOf } from '../../src/base/shell.js'
import { replayLine } from '../../src/finders/replay-line.js'
import { troupe } from '../support/troupe.js'

const dir = t.testdir({ 'words.cjs': 'console.log(JSON.stringify(process.argv.slice(2)))' })
const env = { TROUPE_STATE_DIR: join(dir, 'state'), XDG_DATA_HOME: dir }
const up = ['up', '-d', '--runtime=sim', '--nodes=0', '--replicas=1']
const texts = [
  '',
  'a b',
  "it's",
  'it’s',
  '"',
  '$HOME',
  '`id`',
  '\\\\host\\dir\\',
  "\\'",
  '*',
  '~',
  '=ls',
  '%self',
  '@a',
  'a,b',
  '-a.b',
  '007',
  '#;&|(',
]
const dataDir = join(dir, "Jo's $HOME\\My Files")

t.test('a temporary cluster reports nothing as remembered', async (t) => {
  t.teardown(() => troupe(['down'], env))
  const { code, stdout, stderr } = await troupe([...up, '--ephemeral'], env)
  t.equal(code, 0)
  t.notMatch(stdout + stderr, /Remembered|undefined/)
})

for (const SHELL of ['sh', 'bash', 'zsh', 'fish', 'pwsh']) {
  const remedy = SHELL === 'pwsh' ? 'install PowerShell 7' : `apt-get install ${SHELL}`
  t.test(SHELL, { skip: !findTool(SHELL) && `${SHELL} is missing: ${remedy}` }, async (t) => {
    const shell = shellOf({ platform: process.platform, env: { SHELL } })
    const quiet = { PATH: process.env['PATH'], HOME: dir, LANG: 'C.UTF-8', POWERSHELL_TELEMETRY_OPTOUT: '1', POWERSHELL_UPDATECHECK: 'Off' }
    const paste = (lines: string) => execFileSync(SHELL, ['-c', lines], { cwd: dir, env: quiet, encoding: 'utf8' }).trim()
    const wordsOf = (line: string) => JSON.parse(paste(`node words.cjs ${line}`))
    t.strictSame(wordsOf(texts.map(shell.word).join(' ')), texts)
    const replay = replayLine({ seed: "o'clock", scenarioFile: dataDir, schedule: '' }, shell)
    t.strictSame(wordsOf(replay), ['troupe', 'sim', '--seed', "o'clock", '--scenario-file', dataDir, '--schedule', ''])

    t.teardown(() => troupe(['down'], env))
    const banner = (await troupe([...up, '--data-dir', dataDir], { ...env, SHELL })).stdout
    t.equal(paste(`${/.*KUBECONFIG.*/.exec(banner)}\nnode -p process.env.KUBECONFIG`), join(dataDir, 'kubeconfig'))
    t.equal(wordsOf(/kubectl create.*/.exec(banner)[0]).at(-1), 'while true; do echo hello; sleep 1; done')
    const copied = await troupe(['study', 'copy', 'aba', `${dataDir} ${SHELL}`], { SHELL })
    t.ok(existsSync(wordsOf(/troupe study check.*/.exec(copied.stderr)[0])[3]))
  })
}
