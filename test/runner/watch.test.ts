/** Tests the watch mode with a small program in place of the build and the tests. edit-loop.test.ts uses the real build and runner. */
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { noSignals } from '../support/platform.js'
import { startWatching } from './scratch-checkout.js'

const watchModule = new URL('../../../test/runner/watch.mjs', import.meta.url)

/**
 * Prints the contents of the .ts files in src/. If the text is "broken", it fails. If the text starts with "hang", it keeps running, with a
 * child process that ignores SIGINT and shares the standard output.
 */
const program = `import { spawn } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
const files = readdirSync('src', { recursive: true }).filter((file) => file.endsWith('.ts')).sort()
const text = files.map((file) => readFileSync('src/' + file, 'utf8')).join()
console.log('ran on <' + text + '>')
if (text === 'broken') process.exit(1)
const stubborn = "process.on('SIGINT', () => {}); console.log('child of " + text + "'); setTimeout(() => {}, 600000)"
if (text.startsWith('hang')) spawn(process.execPath, ['-e', stubborn], { stdio: 'inherit' })`

function watchProject(t, text: string) {
  const root = t.testdir({
    'package.json': '{"exports":{}}',
    'program.mjs': program,
    'main.mjs': `await (await import('${watchModule}')).watchAndRun(['program.mjs'])`,
    src: { 'a.ts': text },
  })
  return { ...startWatching(t, root, ['main.mjs']), path: (file: string) => join(root, 'src', file) }
}

t.test('renaming, editing, adding or deleting a file starts a new run, even after a failed run', async (t) => {
  const { path, printed, interrupt } = watchProject(t, 'broken')
  const ranOn = (text: string) => t.resolves(printed(new RegExp(`ran on <${text}>\\s+Waiting for a change`)), text)
  await ranOn('broken')
  for (const text of ['renamed once', 'renamed twice']) {
    writeFileSync(path('a.ts~'), text)
    renameSync(path('a.ts~'), path('a.ts'))
    await ranOn(text)
  }
  writeFileSync(path('a.ts'), 'a')
  await ranOn('a')
  mkdirSync(path('new'))
  for (const text of ['added', 'edited']) {
    writeFileSync(path('new/b.ts'), text)
    await ranOn(`a,${text}`)
  }
  rmSync(path('a.ts'))
  await ranOn('edited')
  await interrupt()
})

t.test('a save and Ctrl-C each end a run with all its processes', { skip: noSignals }, async (t) => {
  const { path, printed, interrupt } = watchProject(t, 'hang 1')
  await printed(/child of hang 1/)
  writeFileSync(path('a.ts'), 'hang 2')
  await printed(/child of hang 2/)
  t.equal(await interrupt(), 0)
})
