/** `troupe study export` and `troupe study open`, without a browser. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { join } from 'node:path'
import t from 'tap'
import { exportSite } from '../../../src/study/site/drivers/export.js'
import { writeLesson } from '../../support/study-site.js'
import { startTroupe, troupe } from '../../support/troupe.js'

const site = { own: [], lessons: [] }
const read = (...path) => readFileSync(join(...path), 'utf8')

t.test('an export replaces its own files and keeps all others', async (t) => {
  const dir = t.testdir({ CNAME: 'course.example', 'old.js': 'old', 'changed.js': 'mine now', 'lessons.json': 'earlier' })
  const line = (name, text) => `${createHash('sha256').update(text).digest('hex')}  ${name}\n`
  writeFileSync(join(dir, 'troupe-site.sha256'), line('old.js', 'old') + line('changed.js', 'old') + line('lessons.json', 'earlier'))
  const files = await exportSite(dir, site)
  t.same(readdirSync(dir).sort(), [...files, 'CNAME', 'changed.js'].sort())
  t.same(JSON.parse(read(dir, 'lessons.json')), site)
  t.match(read(dir, 'licenses.txt'), /^@codemirror\/view$/m)
  t.match(read(dir, 'licenses.txt'), /^acorn$/m, "the worker's packages too")
  appendFileSync(join(dir, 'main.css'), 'body { color: red }')
  await t.rejects(exportSite(dir, { ...site, own: [{ name: 'new' }] }), { code: 'NotEmpty', message: /overwrite main\.css,/ })
  t.match(read(dir, 'main.css'), /color: red }$/)
  t.same(JSON.parse(read(dir, 'lessons.json')), site, 'a refused export writes nothing')
})

t.test("an export does not overwrite or follow the user's files", async (t) => {
  const root = t.testdir({ 'notes.txt': 'mine' })
  const plant = {
    'index.html': (path) => writeFileSync(path, 'mine'),
    'troupe-site.sha256': (path) => writeFileSync(path, 'mine'),
    'main.js': (path) => symlinkSync(join(root, 'notes.txt'), path),
    'main.css': (path) => mkdirSync(path),
  }
  for (const [name, create] of Object.entries(plant)) {
    const dir = join(root, 'site')
    mkdirSync(dir)
    create(join(dir, name))
    await t.rejects(exportSite(dir, site), { code: 'NotEmpty', message: `overwrite ${name},` })
    t.same(readdirSync(dir), [name])
    rmSync(dir, { recursive: true })
  }
  await t.rejects(exportSite(join(root, 'notes.txt'), site), { code: 'FileUnusable' })
  t.equal(read(root, 'notes.txt'), 'mine')
})

t.test('bad arguments are refused before anything is written', async (t) => {
  const root = t.testdir({ a: {}, b: {}, 'changed.mjs': '', 'changed.md': '## Answer\n```diff\n-old\n+new\n```\n' })
  const dir = join(root, 'site')
  const [misfit, twice, missing, unknown] = await Promise.all([
    troupe(['study', 'export', dir, join(root, 'changed.mjs')], {}),
    troupe(['study', 'export', dir, writeLesson(join(root, 'a')), writeLesson(join(root, 'b'))], {}),
    troupe(['study', 'export', dir, join(root, 'none.mjs')], {}),
    troupe(['study', 'open', 'lost-updat', '--no-open'], {}),
  ])
  t.match(misfit, { code: 8, stderr: '"changed"' })
  t.match(twice, { code: 2, stderr: 'Two lessons are named "till"' })
  t.match(missing, { code: 8, stderr: 'none.mjs' })
  t.match(unknown, { code: 2, stderr: /No lesson is named "lost-updat".*lost-update/ })
  t.notOk(existsSync(dir))
})

t.test('study open serves the current file until it is interrupted', async (t) => {
  const file = writeLesson(t.testdir())
  const running = startTroupe(['study', 'open', file, '--no-open', '--port', '0', '--json'], {})
  t.teardown(() => running.child.kill())
  await Promise.race([once(running.child.stdout, 'data'), running.exited.then(({ stderr }) => Promise.reject(new Error(stderr)))])
  const url = new URL(JSON.parse(running.stdout()).url)
  t.same([url.hostname, url.hash], ['127.0.0.1', '#/lesson?name=till'])
  const request = (path) => fetch(new URL(path, url))
  t.match((await request('main.js')).headers.get('content-type'), 'text/javascript')
  appendFileSync(file, '// Changed\n')
  t.match((await (await request('lessons.json')).json()).own[0].code, /Changed\n$/)
  t.match((await (await request('manual.json')).json())['docs/README.md'], '# The Troupe manual')
  t.equal((await request('till.mjs')).status, 404)
  const [rebound] = await once(get(new URL('lessons.json', url), { headers: { host: 'other.example' } }), 'response')
  t.equal(rebound.resume().statusCode, 403)
  t.match(await troupe(['study', 'open', '--no-open', '--port', url.port], {}), { code: 5, stderr: 'EADDRINUSE' })
  rmSync(file)
  t.match(await (await request('lessons.json')).text(), 'till.mjs', 'the page is told why a file cannot be read')
  running.child.kill('SIGINT')
  t.equal((await running.exited).code, 130)
})
