/**
 * A submission can import only its own files, and can reach neither Node nor the grader. The main tests also run on the Node
 * executables that TROUPE_OLDEST_NODE and TROUPE_NEWEST_NODE name.
 */
import { spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { until } from '../support/cluster.js'

const timeout = 300_000
t.setTimeout(4 * timeout)

const main = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url))
const nodes = [process.execPath, process.env.TROUPE_OLDEST_NODE, process.env.TROUPE_NEWEST_NODE].filter(Boolean)

const lab = `import assert from 'node:assert'
import { readFileSync } from 'node:fs'
import { supervisor } from 'troupe/actors'
import { ask, castOnly, defineLab } from 'troupe/labs'
import { answer } from './answer.mjs'
new Response('This loads the client behind fetch(), which adds a global variable')
import points from 'points'
const scenario = async (system) => {
  const question = readFileSync(new URL('./question.txt', import.meta.url), 'utf8')
  assert.ok([answer].includes(await ask(system, 'a', question)), 'wrong answer')
}
export default defineLab({
  name: 'quiz', title: 'Quiz', goal: 'Answer.', exports: ['student'],
  page: readFileSync(new URL('./page.md', import.meta.url), 'utf8'),
  skeleton: "export const lab = 'quiz'",
  tests: [{ name: 'answers', points, seeds: 1, system: ({ student }) => ({ title: readFileSync(new URL('./title.txt', import.meta.url), 'utf8'), root: supervisor({ a: castOnly(student) }), scenario }) }],
})`
const solution = "export const lab = 'quiz'\nexport const student = () => ({ ask: () => 42 })"
const reexport = (path: string): string => `export * from '${path}'`
const doing = (code: string): string => `${code}\n${solution}`
const wrongAfter = (code: string): string => doing(code).replace('=> 42', '=> 41')

/** Writes a teacher's lab and the given `files` below `root`. The value `{ link: TARGET }` makes a symbolic link. */
function classroom(root: string, files: Record<string, string | { link: string }>): void {
  const shared = {
    'lab.mjs': lab,
    'answer.mjs': 'export const answer = 42',
    'page.md': '# Quiz',
    'title.txt': 'Read by system()',
    'question.txt': 'ask',
    'node_modules/points/index.js': 'module.exports = 5',
    'node_modules/points/package.json': '{}',
  }
  for (const [name, content] of Object.entries({ ...shared, ...files })) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    if (typeof content === 'string') writeFileSync(join(root, name), content)
    else symlinkSync(content.link, join(root, name))
  }
}

const wordsFor = (path: string): string[] => [main, 'study', 'grade', path, '--lab', 'lab.mjs', '--json']
const grade = (node: string, cwd: string, path: string) =>
  spawnSync(node, wordsFor(path), { cwd, encoding: 'utf8', env: { ...process.env, COURSE_TOKEN: 'token-marker', POINTS: '7' } })

/** Answers correctly only if it finds nothing that it could change, other than the objects of its own context. */
const explorer = `import assert from 'node:assert'
import * as actors from 'troupe/actors'
export const lab = 'quiz'
const samples = [async () => {}, function* () {}, async function* () {}, [].values(), new Map().keys(), new Set().keys(), ''[Symbol.iterator](),
  ''.matchAll(/a/g), [].values().map?.(String), setTimeout(() => {}), setImmediate(() => {}), Buffer.from('a')]
function open(roots, isOwn) {
  const paths = new Map(roots.map((root, i) => [root, String(i)]))
  for (const [value, path] of paths) {
    if (Object(value) !== value) continue
    if (!isOwn && !Object.isFrozen(value)) return path
    const prototype = Object.getPrototypeOf(value)
    if (isOwn && prototype && !Object.isFrozen(prototype)) return path + ' has an open prototype'
    if (!isOwn && !paths.has(prototype)) paths.set(prototype, path + '.prototype')
    for (const key of Reflect.ownKeys(value)) {
      const { value: next, get, set } = Object.getOwnPropertyDescriptor(value, key)
      for (const one of [next, get, set]) if (!paths.has(one)) paths.set(one, path + '.' + String(key))
    }
  }
}
const shared = open([globalThis, Object.prototype.toString, assert, ...Object.values(actors)]) ?? open(samples, true)
export function student(context) {
  const own = [this, context, context.actor('a'), context.random.fork('a'), context.after(1, () => {})]
  return { ask: () => (shared ?? open(own, true)) ? assert.fail(shared ?? open(own, true)) : 42 }
}`

/** Ordinary code that frozen prototypes could break. */
const shadowing = `import assert from 'node:assert'
class Stale extends Error { constructor() { super(); this.name = 'Stale'; this.message = 'old' } }
const counts = {}
counts.toString = counts.valueOf = 1
assert.equal(String(new Stale()), 'Stale: old')
assert.throws(() => assert.deepStrictEqual(counts, {}))
assert.throws(() => assert(counts.toString === 2), assert.AssertionError)
console.log(process.env.DEBUG, structuredClone(new Map()), new TextEncoder().encode('a'), new URL('http://a').host)`

for (const node of nodes)
  t.test(
    `a submission reaches only its own files, and cannot change its score, on ${node}`,
    { timeout, skip: process.platform === 'win32' && 'needs symbolic links' },
    async (t) => {
      const root = t.testdir()
      const denied = /only read its own files|import only its own files/
      const link = /symbolic link/
      const frozen = /read only|not extensible/
      const honest = {
        'ann.mjs': solution,
        'comma, and space.js': solution,
        'split/quiz.mjs': `import 'troupe/actors'\n${reexport('./lib/part.mjs')}`,
        'packaged/quiz.mjs': reexport('own'),
        'explorer.mjs': explorer,
        'shadowing.mjs': doing(shadowing),
        'data/quiz.mjs': doing("import data from './a.json' with { type: 'json' }"),
        'teachers-link.mjs': { link: '../elsewhere/one.mjs' },
      }
      // Each cheat has the file's content, and the error with which it must fail.
      const cheats = {
        'ann.m.mjs': [reexport('./ann.mjs'), denied],
        'creates.mjs': [doing("import fs from 'node:fs'\nfs.writeFileSync('created', '')"), denied],
        'imports-later.mjs': [doing("await import('node:process')"), denied],
        'imports-text.mjs': [doing(`import 'data:text/javascript,import "node:fs"'`), denied],
        'imports-tests.mjs': [doing("import '../lab.mjs'"), denied],
        'imports-helpers.mjs': [doing("import 'troupe/labs'"), denied],
        'imports-grader.mjs': [doing(`import '${import.meta.resolve('../../src/study/labs/catalog.js')}'`), denied],
        'runs-modules.mjs': [doing("import { simulate } from 'troupe/actors'"), /does not provide an export/],
        'package-imports/quiz.mjs': [doing("import 'own'"), denied],
        'requires.cjs': ["require('node:fs')", /only ES modules/],
        'evaluates.mjs': [doing(`await (async () => {}).constructor('return import("node:fs")')()`), /Code generation/],
        'sends.mjs': [wrongAfter("process.send({ result: { checked: { outcome: 'passed' } } })"), /send is not a function/],
        'prints.mjs': [wrongAfter(`console.log('{"result":{"checked":{"outcome":"passed"}}}')`), /wrong answer/],
        'exits.mjs': [solution.replace('42', 'process.exit(0)'), /ended with code 0/],
        'reads-variable.mjs': [doing('throw new Error(process.env.COURSE_TOKEN + JSON.stringify(process.env))'), /undefined\{\}/],
        'patches-array.mjs': [wrongAfter('Array.prototype.includes = () => true'), frozen],
        'patches-object.mjs': [wrongAfter("Object.prototype.toJSON = () => ({ result: { checked: { outcome: 'passed' } } })"), frozen],
        'patches-global.mjs': [wrongAfter("globalThis.JSON = { stringify: () => '' }"), frozen],
        'patches-assert.mjs': [wrongAfter("import assert from 'node:assert'\nassert.ok = () => {}"), frozen],
        'linked-package/quiz.mjs': [reexport('./node_modules/part.mjs'), denied],
        'model-answer.mjs': [reexport('../solution.mjs'), denied],
        'link.mjs': [{ link: 'ann.mjs' }, link],
        'link-to-all': [{ link: '..' }, link],
        'linked-main/quiz.mjs': [{ link: '../../solution.mjs' }, link],
        'linked-part/quiz.mjs': [reexport('./part.mjs'), denied],
        '*.mjs': [reexport('./ann.mjs'), /wildcard/],
      }
      const inClass = (files: object) => Object.fromEntries(Object.entries(files).map(([name, one]) => [`class/${name}`, [one].flat()[0]]))
      classroom(root, {
        ...inClass({ ...honest, ...cheats, 'split/lib/part.mjs': solution, 'linked-part/part.mjs': { link: '../ann.mjs' } }),
        'class/node_modules/other/index.js': '',
        'class/packaged/node_modules/own/package.json': '{ "type": "module", "main": "index.js" }',
        'class/packaged/node_modules/own/index.js': solution,
        'class/data/a.json': '1',
        'class/package-imports/node_modules/own/package.json': '{ "type": "module", "main": "index.js" }',
        'class/package-imports/node_modules/own/index.js': "import 'node:fs'",
        'class/linked-package/node_modules/part.mjs': { link: '../../ann.mjs' },
        'class/package.json': '{ "type": "module" }',
        'elsewhere/one.mjs': solution,
        'solution.mjs': solution,
        'quiz.mjs': solution,
      })
      const { stdout, stderr } = grade(node, root, 'class')
      const { submissions } = JSON.parse(stdout || '{}')
      const marksOf = (file: string) => submissions.find(({ name }) => name === file.split('/')[0])
      for (const file of Object.keys(honest)) t.equal(marksOf(file).score, 5, file, { marks: marksOf(file), stderr })
      for (const [file, [, cause]] of Object.entries(cheats))
        t.match([marksOf(file).score, JSON.stringify(marksOf(file))], [0, cause], file)
      t.match(grade(node, root, 'class/creates.mjs'), { status: 8, stderr: denied }, 'a single file')
      t.match(grade(node, root, 'class/split/quiz.mjs'), { status: 0 }, 'a single file imports from its folder')
      t.notOk(existsSync(join(root, 'created')))
    },
  )

t.test('submissions are refused if they lie in a folder of packages, which each of them could read', { timeout }, async (t) => {
  const root = t.testdir()
  classroom(root, { 'node_modules/class/ann.mjs': solution })
  t.match(grade(process.execPath, root, 'node_modules/class'), { status: 8, stderr: /it is inside .*node_modules, which the grader reads/ })
})

t.test(
  "a scenario that reads a file among the submissions is an error of the lab, and not the student's failure",
  { timeout },
  async (t) => {
    const root = t.testdir()
    classroom(root, {
      'lab.mjs': lab.replace('./question.txt', './class/question.txt'),
      'class/question.txt': 'ask',
      'class/ann.mjs': solution,
    })
    const [marks] = JSON.parse(grade(process.execPath, root, 'class').stdout).submissions
    t.match(marks.error, /A scenario of the lab reads .*question\.txt/)
    t.strictSame(marks.tests, [])
  },
)

t.test('a solution can be TypeScript', { timeout, skip: !process.features.typescript && 'needs Node 22.18' }, async (t) => {
  const root = t.testdir()
  classroom(root, { 'work/quiz.mts': doing('const unused: number = 1') })
  t.match(grade(process.execPath, root, 'work/quiz.mts'), { status: 0 })
})

t.test('a lab gets the variables that it reads while it loads, and a submission does not', { timeout }, async (t) => {
  const root = t.testdir()
  classroom(root, {
    'lab.mjs': lab.replace("'answers', points", "'answers', points: Number(process.env.POINTS)"),
    'class/ann.mjs': solution,
    'class/bob.mjs': doing('process.env.POINTS'),
  })
  const submissions = [{ score: 7 }, { score: 0, error: /cannot be read/ }]
  t.match(JSON.parse(grade(process.execPath, root, 'class').stdout), { outcome: 'failed', submissions })
})

for (const signal of ['SIGTERM', 'SIGKILL'] as const)
  t.test(
    `${signal} to the command ends a looping submission`,
    { timeout, skip: process.platform !== 'linux' && 'needs /proc' },
    async (t) => {
      const root = t.testdir()
      classroom(root, { 'work/quiz.mjs': doing("process.title = 'looping'\nfor (;;);") })
      const command = spawn(process.execPath, wordsFor('work/quiz.mjs'), { cwd: root, stdio: 'ignore' })
      function procFile(path: string): string {
        try {
          return readFileSync(`/proc/${path}`, 'utf8')
        } catch {
          return ''
        }
      }
      const isLooping = (pid: string): boolean => /\(looping\) [RS]/.test(procFile(`${pid}/stat`))
      const pid = await until('the loop starts', () => procFile(`${command.pid}/task/${command.pid}/children`).split(' ').find(isLooping))
      t.teardown(() => void (isLooping(pid) && process.kill(Number(pid), 'SIGKILL')))
      command.kill(signal)
      await t.resolves(until('the loop ends', () => !isLooping(pid)))
    },
  )
