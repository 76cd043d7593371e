/** Code for macOS and Windows, run on Linux under their platform names. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { findTool } from '../../src/base/machine/host-tools.js'
import { describeProcess } from '../../src/base/machine/process-table.js'
import { startProcess } from '../../src/kubernetes/node/runtime/drivers/process/container-process.js'
import { descendants } from '../../src/kubernetes/node/runtime/drivers/processes.js'
import { findMarked, killMarked } from '../../src/kubernetes/node/runtime/drivers/stragglers.js'
import { until } from '../support/cluster.js'

const imitate = (t, platform: string) => t.intercept(process, 'platform', { value: platform })
const notLinux = process.platform !== 'linux' && 'needs Linux'
const noPs = !findTool('ps') && 'ps is missing: apt-get install procps'

function program(dir: string, name: string, script: string): string {
  writeFileSync(join(dir, name), `#!/bin/sh\n${script}\n`)
  chmodSync(join(dir, name), 0o755)
  return join(dir, name)
}

t.test('ps identifies a process, and finds its descendants and marked processes', { skip: noPs }, async (t) => {
  imitate(t, 'darwin')
  const marker = `test-${process.pid}/`
  const before = Date.now() / 1000
  const child = spawn('sh', ['-c', 'sleep 600 & echo $!; wait'], { env: { ...process.env, TROUPE_CONTAINER: `${marker}1` } })
  t.teardown(() => child.kill('SIGKILL'))
  const sleeper = Number(String(await once(child.stdout, 'data')))
  t.ok(Math.abs(Number(describeProcess(child.pid).start) - before) < 600, 'its start is in seconds, in UTC')
  child.kill('SIGSTOP')
  await until('it is stopped', () => describeProcess(child.pid).state === 'T')
  t.same(descendants(child.pid), [sleeper])
  t.same(findMarked(marker).sort(), [child.pid, sleeper].sort())
  t.same(findMarked(`${marker}2`), [])
  killMarked(marker)
  await once(child, 'close')
  t.equal(describeProcess(child.pid), undefined)
})

t.test("a terminal uses BSD's script, with a pipe as its input", async (t) => {
  imitate(t, 'darwin')
  const script = program(t.testdir(), 'script', '[ "$1 $2" = "-q /dev/null" ] && [ -p /dev/stdin ] || exit 64; shift 2; exec "$@"')
  const argv = ['sh', '-c', 'read line; echo "$0 $line"; exit 3', '$HOME; *']
  const spec = { argv, env: { PATH: process.env.PATH }, cwd: '/', tty: true, stdin: true }
  const container = await startProcess(spec, { name: 'plain', users: false, tools: { script } })
  const output = text(container.stdout)
  container.stdin.write('typed\n')
  t.same(await container.exited, { code: 3 })
  t.equal(await output, '$HOME; * typed\n')
})

t.test('a batch file runs under cmd.exe, with its arguments quoted', async (t) => {
  const dir = t.testdir({ 'npm.cmd': '', 'tool.cmd': '', 'tool.exe': '' })
  const echo = 'printf "%s\\n" "$@"'
  const env = { comspec: program(dir, 'cmd', echo), PATH: dir, PATHEXT: '.exe;.cmd' }
  program(dir, 'tool', echo)
  // cross-spawn reads the platform when it loads.
  const script = `Object.defineProperty(process, 'platform', { value: 'win32' })
    const { spawnCommand } = await import('${new URL('../../src/base/machine/spawn-command.js', import.meta.url)}')
    await spawnCommand(process.argv[1], process.argv.slice(2), { stdio: 'inherit' })`
  const run = (...words: string[]) =>
    execFileSync(process.execPath, ['--input-type=module', '-e', script, ...words], { env, encoding: 'utf8', stdio: 'pipe' })
      .trim()
      .split('\n')
  const words = run('npm', 'test', '', 'a b', '"&calc', '%PATH%', 'dir\\', 'x\\"y', '^!|')
  t.same(words.slice(0, -1), ['/d', '/e:on', '/v:off', '/s', '/c'])
  t.match(words.at(-1), /^""[^ ]*npm\.cmd" "test" /)
  t.equal(words.at(-1).split(' "test" ')[1], String.raw`"" "a b" """&calc" "%%cd:~,%PATH%%cd:~,%" "dir\\" "x\\""y" "^!|""`)
  t.same(run('tool', 'a&b'), ['a&b'], 'an .exe comes first, and needs no shell')
  t.throws(() => run('npm', 'a\nb'), /Cannot run "npm": .*line breaks/)
})

t.test('a user without a passwd entry', { skip: notLinux }, async (t) => {
  const dir = t.testdir({
    'no-passwd.cjs': `const os = require('node:os')
      os.userInfo = os.homedir = () => { throw new Error('uv_os_get_passwd returned ENOENT') }
      require('node:module').syncBuiltinESMExports()`,
  })
  const main = join(import.meta.dirname, '../../src/cli/main.js')
  const run = (env: object, ...args: string[]) =>
    execFileSync(process.execPath, ['-r', join(dir, 'no-passwd.cjs'), main, ...args], { env, encoding: 'utf8', stdio: 'pipe' })
  const up = ['up', '--nodes=0', '--replicas=1', '--runtime=sim', '--', process.execPath, main, 'ps']
  t.match(run({ TROUPE_STATE_DIR: join(dir, 'state') }, ...up), /apiserver/)
  t.throws(() => run({}, 'ps'), /Set HOME or TROUPE_STATE_DIR/)
})
