import { writeFileSync } from 'node:fs'
import t from 'tap'

const { buildFlagsFor } = await import(new URL('../../../test/runner/needed-build.mjs', import.meta.url).href)
const [modules, mutants, everything] = [['--only=modules'], ['--only=mutants'], []]

t.test('unit tests need only modules, a fuzz test needs the mutants, and a cluster test needs the full build', async (t) => {
  const flagsFor = (...names) => buildFlagsFor(names.map((name) => `test/${name}.test.ts`))
  t.strictSame(flagsFor('store/raft/core', 'kubernetes/controllers/deployment', 'kubernetes/apiserver/protobuf'), modules)
  t.strictSame(flagsFor('store/raft/core', 'store/raft/fuzz'), mutants)
  t.strictSame(flagsFor('store/raft/fuzz', 'cluster/threads/reset'), everything)
})

t.test('every way of loading a bundle selects the full build, and a type import does not', async (t) => {
  const dir = t.testdir({ test: { 'thread.ts': "new URL('../actors/dns.cjs', import.meta.url)" } })
  const before = process.cwd()
  process.chdir(dir)
  t.teardown(() => process.chdir(before))
  const flagsFor = (text: string) => {
    writeFileSync('test/a.test.ts', text)
    return buildFlagsFor(['test/a.test.ts'])
  }
  for (const text of [
    "import { start } from './thread.js'",
    "export { start } from './thread.js'",
    "await import('./thread.js')",
    "new Worker(new URL(\n'./thread.js', import.meta.url))",
    "fork(join(import.meta.dirname, 'thread.js'))",
    `await import(\`./\${name}.js\`)`,
    "import { createCluster } from 'troupe'",
    "spawn('node', ['dist/src/cli/main.js'])",
  ])
    t.strictSame(flagsFor(text), everything, text)
  t.strictSame(flagsFor("import type {\n  Thread,\n} from './thread.js'"), modules)
})
