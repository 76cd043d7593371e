/**
 * `npm test` and `npm run test:full`: builds what the chosen tests need, and runs them with all.ts. This file handles --watch, and all.ts
 * defines all other arguments. It is JavaScript because it runs before the build.
 */
import { spawnSync } from 'node:child_process'
import { buildFlagsFor } from './runner/needed-build.mjs'
import { watchAndRun } from './runner/watch.mjs'

const args = process.argv.slice(2)

/** Runs a Node program and returns its standard output. If the program fails, this process exits with the program's exit code. */
function run(...command) {
  const { status, stdout, stderr } = spawnSync(process.execPath, command, {
    stdio: ['ignore', 'pipe', command[0] === 'build.mjs' ? 'inherit' : 'pipe'],
    encoding: 'utf8',
  })
  if (status === 0) return stdout
  process.stderr.write(stderr ?? '')
  process.exit(status ?? 1)
}

function buildForTests() {
  // The runner, which chooses the files, has to be compiled too.
  run('build.mjs', '--only=modules')
  if (args.includes('--list')) return
  const rows = run('dist/test/all.js', '--list', ...args.filter((arg) => arg !== '--save-times')).match(/^[^\t\n]+/gm) ?? []
  const flags = buildFlagsFor(rows.map((file) => `test/${file}.test.ts`))
  if (!flags.includes('--only=modules')) run('build.mjs', ...flags)
}

if (args.includes('--watch') && args.includes('--save-times')) {
  console.error('Cannot combine --watch and --save-times: saving the times would start the next run.')
  process.exitCode = 2
} else if (args.includes('--watch')) {
  await watchAndRun([process.argv[1], ...args.filter((arg) => arg !== '--watch')])
} else {
  buildForTests()
  await import('../dist/test/all.js')
}
