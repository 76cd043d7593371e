/** A project that has Troupe and the three test runners. */
import { mkdirSync, mkdtempSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'

const root = resolve(import.meta.dirname, '../../..')

/** `command` gives Node's arguments. A test file begins with `head`, and gets useCluster() from `troupe`. */
export const runners = {
  'node:test': {
    extension: 'mjs',
    head: "import { test, describe, mock, before as beforeAll, after as afterAll } from 'node:test'",
    troupe: "import { useCluster } from 'troupe/node-test'",
    command: ({ pool, workers, watch }) => [
      ...(pool ? ['--require=troupe/pool'] : []),
      '--test',
      `--test-concurrency=${workers}`,
      ...(watch ? ['--watch'] : []),
    ],
  },
  Vitest: {
    extension: 'mjs',
    head: "import { test, describe, vi, beforeAll, afterAll } from 'vitest'",
    troupe: "import { useCluster } from 'troupe/vitest'",
    command: ({ pool, workers, watch }) => [
      join(root, 'node_modules/vitest/vitest.mjs'),
      ...[watch ? '--watch' : '--run', `--maxWorkers=${workers}`, '--minWorkers=1', '--testTimeout=300000', '--hookTimeout=300000'],
      `--config=${pool ? 'pool' : 'plain'}.config.mjs`,
    ],
  },
  Jest: {
    extension: 'js',
    head: '',
    troupe: "const { useCluster } = require('troupe/jest')",
    command: ({ pool, workers, watch }) => [
      join(root, 'node_modules/jest/bin/jest.js'),
      ...[`--maxWorkers=${workers}`, '--testTimeout=300000', '--env=troupe/jest-environment'],
      ...(pool ? ['--globalSetup=troupe/pool'] : []),
      ...(watch ? ['--watchAll'] : []),
    ],
  },
}

/** Returns a directory with `project` and `tmp`. The runners would transform a linked package, as they do not an installed one. */
export function createRunnerProject() {
  const home = realpathSync(mkdtempSync(join(tmpdir(), 'runner-')))
  const [dir, tmp] = [join(home, 'project'), join(home, 'tmp')]
  for (const path of [join(dir, 'node_modules'), tmp]) mkdirSync(path, { recursive: true })
  symlinkSync(root, join(dir, 'node_modules/troupe'), 'junction')
  symlinkSync(join(root, 'node_modules/vitest'), join(dir, 'node_modules/vitest'), 'junction')
  const write = (name: string, text: string) => writeFileSync(join(dir, name), text)
  write('package.json', '{ "jest": { "transform": {} } }')
  for (const [name, line] of [
    ['pool', "globalSetup: 'troupe/pool'"],
    ['plain', ''],
  ])
    write(`${name}.config.mjs`, `export default { test: { server: { deps: { external: [/dist.src/] } }, ${line} } }`)
  return { home, dir, tmp, write, env: { ...process.env, TMPDIR: tmp, NO_COLOR: '1' } }
}
