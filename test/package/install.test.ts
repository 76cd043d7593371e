import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { codeBlocks } from '../support/doc-examples.js'
import { assertUsable, createRepository, packAndInstall, root, run } from './projects.js'
import { compileExamples } from './typed-examples.js'

const repository = await createRepository()
const project = await packAndInstall(process.execPath, repository)

t.test('after `npm pack`, a clone builds again only if it has changed, and then says so', async (t) => {
  const build = (flag) => run(process.execPath, repository, 'node', 'build.mjs', flag)
  for (const flag of ['--to-run', '--prepare']) t.equal(await build(flag), '', flag)
  t.match(await run(process.execPath, repository, 'npm', 'start', '--silent', '--', '--help'), /^Usage: troupe up/)
  t.notMatch(readdirSync(join(repository, 'dist')).join(), /test/, 'the package build is still there')
  await t.rejects(build('--pakage'), /Unknown argument "--pakage"/)
  writeFileSync(join(repository, 'test/build/steps.mjs'), 'throw new Error("broken")')
  for (const attempt of ['a change', 'a failed build']) await t.rejects(build('--to-run'), /Building Troupe.*broken/s, `after ${attempt}`)
})

t.test('the installed files', async (t) => {
  t.notOk(readdirSync(join(project, 'node_modules/troupe'), { recursive: true }).find((file) => /\.map$|^dist\/test/.test(file)))
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const targets = (entry) => (typeof entry === 'string' ? [entry] : Object.values(entry).flatMap(targets))
  for (const target of [
    ...targets(exports),
    'dist/src/kubernetes/api/generated/descriptions.json.gz',
    'dist/src/cli/container/Containerfile',
  ])
    t.ok(existsSync(join(project, 'node_modules/troupe', target)), target)
})

t.test('the command and the test runners', { timeout: 1_200_000 }, (t) => assertUsable(t, process.execPath, project))

t.test('the files that are compressed, or found by path', { timeout: 1_200_000 }, async (t) => {
  const node = (...args) => run(process.execPath, project, 'node', ...args)
  const troupe = (...args) => node('node_modules/.bin/troupe', ...args)
  t.equal(await node('pages.mjs'), 'ok\n')
  await troupe('study', 'export', 'site')
  t.equal(await node('--check', 'site/cluster-worker.js'), '')
  await t.rejects(troupe('sim', '--scenario', 'store', '--seeds', '40', '--until-fail', '--mutant', 'votes-twice'), /--seed \d+/)
  const earlierLauncher = ['node_modules/troupe/dist/src/cli/envtest/main.js', 'kube-apiserver', '{"controllers":false,"nodes":0}']
  t.match(await node(...earlierLauncher, '--version'), /^Kubernetes v1/)
})

t.test('the declarations compile as CommonJS and as ES modules, without skipLibCheck', { timeout: 1_200_000 }, async (t) => {
  const source = `import { createCluster } from 'troupe'
    import { simulate } from 'troupe/sim'
    export const server: Promise<string> = createCluster({ nodes: 1 }).then((cluster) => cluster.server)
    // @ts-expect-error
    createCluster({ nodes: 'one' })
    // @ts-expect-error
    simulate(1)`
  for (const name of ['use.cts', 'use.mts']) writeFileSync(join(project, name), source)
  const actors = codeBlocks('docs/reference/actors.md').find(({ file }) => file === 'typed.mts').text
  for (const name of ['actors.cts', 'actors.mts']) writeFileSync(join(project, name), actors)
  const flags = '--noEmit --strict --skipDefaultLibCheck --target es2022 --lib es2022 --types node'.split(' ')
  writeFileSync(join(project, 'use.ts'), source)
  for (const args of [
    '--module node16 use.cts use.mts actors.cts actors.mts',
    '--module esnext --moduleResolution bundler use.ts',
    '--module commonjs --moduleResolution node10 --ignoreDeprecations 6.0 use.ts',
  ])
    t.equal(await run(process.execPath, project, join(root, 'node_modules/typescript/bin/tsc'), ...flags, ...args.split(' ')), '', args)
})

t.test("the manual's examples and the typed programs compile with `strict`", { timeout: 1_200_000 }, async (t) => {
  const results = compileExamples(join(project, 'node_modules/troupe'))
  t.ok(results.length > 20, 'the examples were found')
  for (const { name, errors } of results) t.equal(errors, '', name)
})
