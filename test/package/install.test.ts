import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { codeBlocks } from '../support/doc-examples.js'
import { assertUsable, createRepository, packAndInstall, root, run, tool } from './projects.js'
import { compileExamples } from './typed-examples.js'

const project = await packAndInstall(process.execPath, await createRepository())

t.test('the installed files', async (t) => {
  t.notOk(readdirSync(join(project, 'node_modules/troupe'), { recursive: true }).find((file) => /\.map$|^dist\/test/.test(file)))
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const targets = (entry) => (typeof entry === 'string' ? [entry] : Object.values(entry).flatMap(targets))
  for (const target of [...targets(exports), 'dist/src/api/generated/descriptions.json.gz', 'dist/src/cli/container/Containerfile'])
    t.ok(existsSync(join(project, 'node_modules/troupe', target)), target)
})

t.test('the command and the test runners', { timeout: 1_200_000 }, (t) => assertUsable(t, process.execPath, project))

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
  const flags = '--noEmit --strict --skipDefaultLibCheck --module node16 --target es2022 --lib es2022 --types node'.split(' ')
  t.equal(await run(process.execPath, project, tool('tsc'), ...flags, 'use.cts', 'use.mts', 'actors.cts', 'actors.mts'), '')
})

t.test("the manual's examples and the programs in programs/ compile with `strict`", { timeout: 1_200_000 }, async (t) => {
  const results = compileExamples(join(project, 'node_modules/troupe'))
  t.ok(results.length > 20, 'the examples were found')
  for (const { name, errors } of results) t.equal(errors, '', name)
})

t.test('the installed size', async (t) => {
  const modules = join(project, 'node_modules')
  const files = readdirSync(modules, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  const megabytes = (list) => (list.reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0) / 1e6).toFixed(1)
  const own = files.filter(({ parentPath }) => parentPath.startsWith(join(modules, 'troupe')))
  t.comment(`${megabytes(files)} MB, of which Troupe's own files are ${megabytes(own)} MB`)
  // The total also depends on what the registry has today.
  t.ok(Number(megabytes(own)) < 45, "Troupe's own files are under 45 MB")
  for (const name of ['@xterm', 'preact', 'uplot', '@codemirror']) t.notOk(existsSync(join(modules, name)), `${name} is not installed`)
})
