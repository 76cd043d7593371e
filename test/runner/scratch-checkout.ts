/**
 * Makes a temporary copy of the sources, the build and the test runner, without the project's tests. A test can edit files in the copy and
 * run the runner there, as a maintainer would.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { until } from '../support/until.js'

const copied = [
  ...['src', 'actors', 'docs/study', 'build.mjs', 'package.json', 'package-lock.json', 'tsconfig.json'],
  ...['test/build', 'test/run.mjs', 'test/all.ts', 'test/runner'],
  ...['test/support/crashes.ts', 'test/kubernetes/api/reference.ts', 'test/oracle/gitops/missing.ts'],
]

/** Returns the text of a test file that passes if the expression `condition` is true. `head` contains its imports. */
export const testFile = (head: string, condition: string): string =>
  `${head}\nconsole.log('TAP version 14\\n' + ((${condition}) ? 'ok' : 'not ok') + ' 1 - the condition\\n1..1')\n`

export function createScratchCheckout(t) {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'troupe-checkout-')))
  t.teardown(() => rmSync(root, { recursive: true, force: true }))
  const path = (file: string) => join(root, file)
  const write = (file: string, text: string) => {
    mkdirSync(dirname(path(file)), { recursive: true })
    writeFileSync(path(file), text)
  }
  for (const part of copied) cpSync(part, path(part), { recursive: true, filter: (file) => !file.endsWith('.test.ts') })
  symlinkSync(realpathSync('node_modules'), path('node_modules'), 'junction')
  write('test/runner/files.tsv', 'header\n')

  /** Runs Node in the copy, and returns its exit code and all its output. */
  const node = (args: string[], env = {}) => {
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8', env: { ...process.env, ...env } })
    return { status, output: stderr + stdout }
  }

  /**
   * Returns environment variables that make the build run `code` once, just before it writes the file `output`. `code` can use `fs`, `file`
   * and the original `writeFileSync`.
   */
  const beforeWriting = (output: string, code: string) => {
    write('armed', '')
    write(
      'hook.cjs',
      `const fs = require('node:fs')
      const { writeFileSync } = fs
      fs.writeFileSync = (file, ...rest) => {
        if (file === '${output}' && fs.existsSync('armed')) {
          fs.rmSync('armed')
          ${code}
        }
        writeFileSync(file, ...rest)
      }
      require('node:module').syncBuiltinESMExports()`,
    )
    return { NODE_OPTIONS: '--require ./hook.cjs' }
  }

  const read = (file: string) => readFileSync(path(file), 'utf8')
  return { root, path, read, write, node, beforeWriting, runTest: (name: string, env = {}) => node(['test/run.mjs', name], env) }
}

/** Starts a Node program that runs until Ctrl-C. */
export function startWatching(t, cwd: string, args: string[]) {
  const child = spawn(process.execPath, args, { cwd, stdio: ['ignore', 'pipe', 'pipe'] })
  const closed = once(child, 'close')
  t.teardown(() => void child.kill())
  let unread = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (unread += chunk))
  return {
    /** Waits for a match in the output that followed the previous match. */
    async printed(pattern: RegExp): Promise<void> {
      await until(`output that matches ${pattern}`, () => pattern.test(unread))
      const match = pattern.exec(unread)
      unread = unread.slice(match.index + match[0].length)
    },
    /** Sends SIGINT, and returns the exit code once every process that shares the program's output has ended. */
    async interrupt(): Promise<number> {
      child.kill('SIGINT')
      return (await closed)[0]
    },
  }
}
