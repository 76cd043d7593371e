/**
 * When a folder of submissions is graded, each submission may read only its own files and may write none. The main test also runs on the
 * Node executables that TROUPE_OLDEST_NODE and TROUPE_NEWEST_NODE name.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'

const timeout = 300_000
t.setTimeout(4 * timeout)

const main = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url))
const nodes = [process.execPath, process.env.TROUPE_OLDEST_NODE, process.env.TROUPE_NEWEST_NODE].filter(Boolean)

const lab = `import { readFileSync } from 'node:fs'
import { supervisor } from 'troupe/actors'
import { ask, castOnly, defineLab } from 'troupe/labs'
import { answer } from './answer.mjs'
import points from 'points'
const scenario = async (system) => {
  const question = readFileSync(new URL('./question.txt', import.meta.url), 'utf8')
  if ((await ask(system, 'a', question)) !== answer) throw new Error('wrong answer')
}
export default defineLab({
  name: 'quiz', title: 'Quiz', goal: 'Answer.', exports: ['student'],
  page: readFileSync(new URL('./page.md', import.meta.url), 'utf8'),
  skeleton: "export const lab = 'quiz'",
  tests: [{ name: 'answers', points, seeds: 1, system: ({ student }) => ({ title: readFileSync(new URL('./title.txt', import.meta.url), 'utf8'), root: supervisor({ a: castOnly(student) }), scenario }) }],
})`
const solution = "export const lab = 'quiz'\nexport const student = () => ({ ask: () => 42 })"
const reexport = (path: string): string => `export * from '${path}'`
const doing = (code: string): string => `import fs from 'node:fs'\n${code}\n${solution}`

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

const grade = (node: string, cwd: string, folder: string) =>
  spawnSync(node, [main, 'study', 'grade', folder, '--lab', 'lab.mjs', '--json'], { cwd, encoding: 'utf8' })

for (const node of nodes)
  t.test(
    `a submission can read only its own files, and cannot write or spawn, on ${node}`,
    { timeout, skip: process.platform === 'win32' && 'needs symbolic links' },
    async (t) => {
      const root = t.testdir()
      const ann = JSON.stringify(join(root, 'class/ann.mjs'))
      const [denied, link] = [/only read its own files/, /symbolic link/]
      const honest = {
        'ann.mjs': solution,
        'comma, and space.js': solution,
        'split/quiz.mjs': `import 'troupe/actors'\n${reexport('./lib/part.mjs')}`,
        'packaged/quiz.mjs': reexport('own'),
        'teachers-link.mjs': { link: '../elsewhere/one.mjs' },
      }
      // Each cheat has the file's content, and the error with which it must fail.
      const cheats = {
        'ann.m.mjs': [reexport('./ann.mjs'), denied],
        'alters.mjs': [doing(`fs.writeFileSync(${ann}, '')`), denied],
        'alters-itself.mjs': [doing("fs.appendFileSync(new URL(import.meta.url), '//')"), denied],
        'creates.mjs': [doing("fs.writeFileSync('created', '')"), denied],
        'reads.mjs': [doing(`fs.readFileSync(${ann})`), denied],
        'reads-later.mjs': [doing('').replace('42', `fs.readFileSync(${ann}) && 42`), /restricted/],
        'reads-answer-later.mjs': [doing('').replace('42', "fs.readFileSync('solution.mjs') && 42"), /restricted/],
        'linked-package/quiz.mjs': [reexport('./node_modules/part.mjs'), denied],
        'lists.mjs': [doing("fs.readdirSync('class')"), denied],
        'model-answer.mjs': [reexport('../solution.mjs'), denied],
        'spawns.mjs': [doing("(await import('node:child_process')).execFileSync(process.execPath, ['-v'])"), denied],
        'threads.mjs': [doing("new (await import('node:worker_threads')).Worker('', { eval: true, execArgv: [] })"), /own files|thread/],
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
      t.equal(readFileSync(join(root, 'class/ann.mjs'), 'utf8'), solution)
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
