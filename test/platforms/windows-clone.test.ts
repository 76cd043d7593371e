/** `npm test` on Windows' Node, in a clone made with the default setting of Git for Windows. */
import { join } from 'node:path'
import t from 'tap'
import { createRepository, run, scratch } from '../package/projects.js'
import { forWindows, noWine, startWindows, windowsNodes } from './wine.js'

const timeout = 3_600_000
t.setTimeout(timeout)

t.test('npm test', { skip: noWine, timeout }, async (t) => {
  await run(process.execPath, scratch, 'git', 'clone', '--config=core.autocrlf=true', await createRepository(), 'my clone')
  await run(process.execPath, join(scratch, 'my clone'), 'npm', 'ci', ...forWindows)
  const windows = await startWindows(windowsNodes[0], scratch)
  t.teardown(windows.stop)
  const { code, output } = await windows.run('my clone', 'cmd', '/c', 'npm', 'test')
  const report = output.replaceAll(/^ok .*\n/gm, '')
  t.comment(report)
  t.equal(code, 0, 'it passes', { state: report })
  t.match(report, /^\d{4,} passed, 0 failed, \d+ skipped$/m)
})
