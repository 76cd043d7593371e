/** Extracts the code blocks of a Markdown page and runs them in a temporary project that has Troupe installed. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { kubectlPath } from './kubectl.js'

const root = resolve(import.meta.dirname, '../../..')

/** The fenced blocks of `page` (relative to the repository). `file` is set when the first line is a comment with a file name. */
export function codeBlocks(page: string) {
  const blocks = []
  let heading = ''
  for (const [, title, language, text] of readFileSync(join(root, page), 'utf8').matchAll(/^#+ (.*)$|^```(\w*)\n([\s\S]*?)^```$/gm)) {
    if (title) heading = title
    else blocks.push({ heading, language, text, file: /^(?:#|\/\/) ([\w.-]+\.\w+)\n/.exec(text)?.[1] })
  }
  return blocks
}

/** Matches output that has the lines of `shown`, in order. In those lines, `...` stands for any text. */
export function excerpt(shown: string): RegExp {
  const lines = shown
    .trim()
    .split('\n')
    .map((line) => line.trim())
  const escaped = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')
  return new RegExp(
    lines
      .filter((line) => line !== '...')
      .map((line) => line.split('...').map(escaped).join('.*'))
      .join('[^]*?'),
  )
}

function createProject() {
  const dir = mkdtempSync(join(tmpdir(), 'troupe-docs-'))
  const bin = join(dir, 'node_modules/.bin')
  mkdirSync(bin, { recursive: true })
  // A release sets this variable to its installed tarball.
  symlinkSync(process.env['TROUPE_TEST_PACKAGE'] ?? root, join(dir, 'node_modules/troupe'))
  symlinkSync(process.execPath, join(bin, 'node'))
  if (kubectlPath()) symlinkSync(resolve(kubectlPath()), join(bin, 'kubectl'))
  writeFileSync(join(bin, 'troupe'), '#!/bin/sh\nexec node "$(dirname "$0")/../troupe/dist/src/cli/main.js" "$@"\n', { mode: 0o755 })
  // Nothing else is inherited, so an example cannot find the developer's clusters, and `troupe start` cannot edit their kubeconfig.
  const env = {
    PATH: bin + delimiter + process.env['PATH'],
    HOME: dir,
    TMPDIR: tmpdir(),
    KUBECONFIG: join(dir, 'kubeconfig'),
    XDG_DATA_HOME: join(dir, '.local/share'),
    TROUPE_STATE_DIR: join(dir, '.local/state/troupe'),
  }
  return { dir, env }
}

function endGroup(pid: number) {
  try {
    process.kill(-pid, 'SIGTERM')
  } catch (error) {
    if (error.code !== 'ESRCH') throw error
  }
}

/** A project that contains the page's named files. The test's teardown stops its processes and removes it. */
export function docExamples(t, page: string, moreEnv = {}) {
  const { dir, env } = createProject()
  Object.assign(env, moreEnv)
  const blocks = codeBlocks(page)
  for (const { file, text } of blocks) if (file) writeFileSync(join(dir, file), text)
  const running = new Set()
  t.teardown(async () => {
    for (const { child } of running) if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid, 'SIGTERM')
    await Promise.all([...running].map(({ exited }) => exited))
    rmSync(dir, { recursive: true, force: true })
  })

  function start(script: string) {
    const child = spawn('bash', ['-eo', 'pipefail', '-c', script], { cwd: dir, env, detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
    // A background job of a failed script would hold the pipes open, and the failure would never be reported.
    child.once('exit', (code) => code && endGroup(child.pid))
    const output = { stdout: '', stderr: '' }
    for (const name of ['stdout', 'stderr']) child[name].setEncoding('utf8').on('data', (text) => (output[name] += text))
    const started = { child, output, exited: once(child, 'close').then(([code]) => ({ code, ...output })) }
    running.add(started)
    return started
  }

  /** Runs shell commands up to the first failure. Rejects, with their output, unless the exit code is `expected`. */
  async function sh(script: string, expected = 0) {
    const result = await start(script).exited
    if (result.code !== expected)
      throw new Error(`Exit code ${result.code}, expected ${expected}:\n${script}\n${result.stdout}${result.stderr}`)
    return result
  }

  return {
    dir,
    sh,
    /** The text of a block in `language` directly under `heading`. */
    block(heading: string, language: string, index = 0): string {
      const found = blocks.filter((block) => block.heading === heading && block.language === language)[index]
      if (!found) throw new Error(`${page} has no ${language} block ${index} under "${heading}"`)
      return found.text
    },
    /** Runs an ES module. */
    js(source: string) {
      writeFileSync(join(dir, 'example.mjs'), source)
      return sh('node example.mjs')
    },
    /** Starts a `troupe up` command, waits until it is ready and exports the KUBECONFIG that it prints. */
    async up(command: string) {
      const { child, output, exited } = start(command)
      env.KUBECONFIG = await new Promise((ready, fail) => {
        child.stdout.on('data', () => {
          const path = /export KUBECONFIG=(.*)\n/.exec(output.stdout)?.[1]
          if (path) ready(path)
        })
        exited.then(({ code, stderr }) => fail(new Error(`${command} exited with ${code}:\n${stderr}`)), fail)
      })
    },
  }
}
