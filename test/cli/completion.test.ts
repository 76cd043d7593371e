/** The scripts of `troupe completion` complete commands, flags, values and file names in real shells. */
import { execFileSync } from 'node:child_process'
import { chmodSync, existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { findTool } from '../../src/base/machine/host-tools.js'

const main = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url))
const cwd = t.testdir({ bin: { troupe: `#!/bin/sh\nexec "${process.execPath}" "${main}" "$@"\n` }, 'values-of-mine.yaml': '' })
chmodSync(join(cwd, 'bin/troupe'), 0o755)
const env = { ...process.env, PATH: `${join(cwd, 'bin')}${delimiter}${process.env.PATH}`, HOME: cwd, TERM: 'dumb' }
const bashCompletion = '/usr/share/bash-completion/bash_completion'
t.setTimeout(300_000)

const cases = [
  ['troupe star', 'troupe start'],
  ['troupe chaos sea', 'troupe chaos search'],
  ['troupe check --upgrade-t', 'troupe check --upgrade-to'],
  ['troupe study check --strategy ex', 'troupe study check --strategy exhaustive'],
  ['troupe check -f values-of', 'troupe check -f values-of-mine.yaml'],
  ['troupe check values-of', 'troupe check values-of-mine.yaml'],
]

/**
 * Types each line of `cases` and a Tab into an interactive shell on a terminal, and returns the completed lines. To print a line without
 * running it, Ctrl-A moves to its start and `echo` is typed there.
 */
function typeInto(shell, setUp) {
  const typist = `
import os, pty, sys
pid, fd = pty.fork()
if pid == 0: os.execvp(sys.argv[1], sys.argv[1].split() + sys.argv[2].split())
def send(text, number):
    os.write(fd, (text + "; echo DONE$((%d+1000))\\n" % number).encode())
    seen = b""
    while b"DONE%d" % (number + 1000) not in seen: seen += os.read(fd, 4096)
    sys.stdout.buffer.write(seen)
send(sys.argv[3], 0)
for number, line in enumerate(sys.argv[4:]): send(line + "\\t\\x01echo RESULT \\x05", number + 1)
os.close(fd)`
  const args = ['-c', typist, ...shell, setUp, ...cases.map(([line]) => line)]
  return [
    ...execFileSync('python3', args, { cwd, env, encoding: 'utf8', timeout: 120_000 }).matchAll(/(?<!echo )RESULT ([\w .-]+)\r\nDONE/g),
  ].map(([, line]) => line)
}

const completed = cases.map(([, line]) => line)

t.test('bash', { skip: !existsSync(bashCompletion) && 'bash-completion is missing: apt-get install bash-completion' }, async (t) => {
  t.strictSame(typeInto(['bash', '--norc -i'], `source ${bashCompletion}; source <(troupe completion bash)`), completed)
})

t.test('zsh completes each line', { skip: !findTool('zsh') && 'zsh is missing: apt-get install zsh' }, async (t) => {
  t.strictSame(typeInto(['zsh', '-f -i'], 'bindkey -e; autoload -U compinit; compinit -u -D; source <(troupe completion zsh)'), completed)
})

t.test('fish completes each line', { skip: !findTool('fish') && 'fish is missing: apt-get install fish' }, async (t) => {
  for (const [line, whole] of cases) {
    const script = `troupe completion fish | source; complete -C '${line}'`
    const candidates = execFileSync('fish', ['-c', script], { cwd, env, encoding: 'utf8' }).trim().split('\n')
    t.strictSame(
      candidates.map((one) => one.split('\t')[0]),
      [whole.split(' ').at(-1)],
    )
  }
})
