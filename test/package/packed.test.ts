/** The gate's check of the package: it installs, starts a cluster and stays within its size. The suite `package` uses it in more ways. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { assertStarts, assertWithinLimits, createRepository, packAndInstall } from './projects.js'

const project = await packAndInstall(process.execPath, await createRepository())

t.test('the command starts a cluster', { timeout: 1_200_000 }, (t) => assertStarts(t, process.execPath, project))

t.test('the installed size', async (t) => {
  const modules = join(project, 'node_modules')
  assertWithinLimits(t, project)
  for (const name of ['@xterm', 'preact', 'uplot', '@codemirror']) t.notOk(existsSync(join(modules, name)), `${name} is not installed`)
})
