/**
 * The installed package cannot run from a bundle or in a DOM test environment. These tests check that it then fails with a clear error, and
 * that the remedy which the error names works.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { build } from 'esbuild'
import t from 'tap'
import { createRepository, packAndInstall, root, run } from './projects.js'

const project = await packAndInstall(process.execPath, await createRepository())
await run(
  process.execPath,
  project,
  'npm',
  'install',
  'webpack@5',
  'jest@30',
  'jest-environment-jsdom@30',
  'vitest@5',
  'jsdom@26',
  'happy-dom@20',
)
const webpack = promisify(createRequire(join(project, 'package.json'))('webpack'))
const outputOf = (...command) => run(process.execPath, project, ...command).catch(({ message }) => message)
function write(name, text) {
  writeFileSync(join(project, name), text)
  return join(project, name)
}

const small = "{ nodes: 0, runtime: 'sim', replicas: 1, disable: ['controllers', 'scheduler', 'dns'] }"
const start = `api.createCluster(${small}).then((cluster) => cluster.stop()).then(() => console.log('has', 'started'))`
const calls = { '.': start, './actors': "api.runOnThreads('a.mjs')" }
const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
const specifierOf = (subpath) => `troupe${subpath.slice(1)}`
const importing = (subpath, call = calls[subpath] ?? 'console.log(api)') =>
  write('main.mjs', `import * as api from '${specifierOf(subpath)}'\n${call}`)
const requiring = (subpath) => write('main.cjs', `const api = require('${specifierOf(subpath)}')\n${calls[subpath] ?? ''}`)
/** These entry points load even from an ESM bundle, because they read none of the package's files until a cluster starts. */
const loadAsEsm = ['./labs', './jest', './node-test']
const bundled = /PackageBundled/

async function withEsbuild(entry, format, external = []) {
  const outfile = join(project, `out/main.${format === 'esm' ? 'mjs' : 'cjs'}`)
  await build({ entryPoints: [entry], bundle: true, platform: 'node', format, outfile, external, logLevel: 'error' })
  return outputOf('node', outfile)
}

async function withWebpack(entry, module, settings = {}) {
  const output = { path: join(project, 'out'), filename: module ? 'main.mjs' : 'main.cjs', module }
  const stats = await webpack({ mode: 'none', target: 'node20', entry, output, experiments: { outputModule: module }, ...settings })
  return stats.hasErrors() ? stats.toString('errors-only') : outputOf('node', join(output.path, output.filename))
}

t.test('an esbuild bundle fails with PackageBundled, and works if troupe is external', { timeout: 600_000 }, async (t) => {
  for (const subpath of Object.keys(exports).filter((one) => exports[one].require))
    for (const format of ['esm', 'cjs']) {
      const loads = format === 'esm' && loadAsEsm.includes(subpath)
      t.match(await withEsbuild(importing(subpath), format), loads ? /^\{/ : bundled, `import ${subpath} as ${format}`)
      t.match(await withEsbuild(requiring(subpath), format), bundled, `require ${subpath} as ${format}`)
    }
  for (const format of ['esm', 'cjs'])
    t.match(await withEsbuild(importing('.', `import 'troupe/hunt'\n${start}`), format, ['troupe']), 'has started')
})

t.test('a webpack bundle fails with PackageBundled, and works if troupe is external', { timeout: 600_000 }, async (t) => {
  t.match(await withWebpack(requiring('.'), false), bundled)
  const others = ['sim', 'actors', 'labs', 'hunt', 'join', 'pool'].map((name) => `import 'troupe/${name}'`).join('\n')
  t.match(await withWebpack(importing('./dashboard', others), false), bundled)
  t.match(await withWebpack(importing('.'), true), bundled)
  const remedy = { externals: [/^troupe(\/|$)/], externalsType: 'node-commonjs' }
  for (const module of [false, true]) t.match(await withWebpack(importing('.'), module, remedy), 'has started')
})

t.test('Jest and Vitest with a DOM ask for the Node environment, which then works', { timeout: 600_000 }, async (t) => {
  const body = `const cluster = useCluster(${small})\ntest('a', () => cluster.client.version(), 60_000)`
  const jest = (head) =>
    outputOf(
      'node_modules/.bin/jest',
      '--env=jsdom',
      write('dom.test.cjs', `${head}\nconst { useCluster } = require('troupe/jest')\n${body}`),
    )
  const vitest = (environment, head) =>
    outputOf(
      'node_modules/.bin/vitest',
      'run',
      '--globals',
      `--environment=${environment}`,
      write('dom.spec.mjs', `${head}\nimport { useCluster } from 'troupe/vitest'\n${body}`),
    )
  const polyfill = "for (const name of ['TextEncoder', 'TextDecoder']) globalThis[name] = require('util')[name]"
  for (const head of ['', polyfill]) t.match(await jest(head), 'needs the test environment "node"')
  t.match(await jest('/** @jest-environment troupe/jest-environment */'), /Tests: +1 passed/)
  for (const environment of ['jsdom', 'happy-dom']) t.match(await vitest(environment, ''), 'needs the test environment "node"')
  t.match(await vitest('jsdom', '// @vitest-environment node'), /Tests +1 passed/)
})
