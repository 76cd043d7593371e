/** `troupe study open` and `troupe study export`. */
import { resolve } from 'node:path'
import { CodedError } from '../../base/errors.js'
import { openBrowser } from '../../study/dashboard/drivers/browser.js'
import { isPath } from '../../study/drivers/lesson-files.js'
import { exportSite } from '../../study/site/drivers/export.js'
import { readSite } from '../../study/site/drivers/files.js'
import { serveSite, usualPort } from '../../study/site/drivers/server.js'
import { pagesOf } from '../../study/site/protocol.js'
import { exitCodes } from '../exit-codes.js'
import { onInterrupt } from '../interrupt.js'
import { print } from '../output.js'

export async function exportTo(dir: string, files: readonly string[], { json = false }: { readonly json?: boolean }): Promise<number> {
  const site = await readSite(files)
  for (const { name, misfit } of site.own)
    if (misfit) throw new CodedError('InvalidScenario', `Cannot apply the answer of lesson "${name}": ${misfit}`)
  const written = await exportSite(dir, site)
  const lessons = [...site.own.filter(({ lab }) => !lab?.source), ...site.lessons].map(({ name }) => name)
  const labs = [...site.own.filter(({ lab }) => lab?.source), ...site.labs].map(({ name }) => name)
  print(
    { dir: resolve(dir), lessons, labs, files: written },
    json,
    () =>
      `Wrote ${lessons.length} lessons, ${labs.length} labs and the simulated cluster to ${dir}. Serve that directory with any web server.`,
  )
  return exitCodes.ok
}

interface OpenFlags {
  readonly port?: number
  readonly open: boolean
  readonly json?: boolean
}

export async function open(target: string | undefined, { port, open, json = false }: OpenFlags): Promise<number> {
  if (port !== undefined && (port < 0 || port > 65_535))
    throw new CodedError('InvalidOption', `--port must be from 0 to 65535, got ${port}`)
  const builtIn = pagesOf(await readSite([])).map(({ name }) => name)
  if (target !== undefined && !isPath(target) && !builtIn.includes(target))
    throw new CodedError('InvalidOption', `No lesson is named "${target}". Give a file, or one of: ${builtIn.join(', ')}`)
  const files = target === undefined || builtIn.includes(target) ? [] : [target]
  const [own] = (await readSite(files)).own
  const name = own?.name ?? target
  // A student's edited copy must still open.
  if (own?.misfit) process.stderr.write(`The answer's fix is not offered, because it no longer fits the code of ${target}.\n`)
  const server = await serveSite(() => readSite(files), port)
  const { stopped } = onInterrupt()
  const url = `${server.url}${name === undefined ? '' : `#/lesson?${new URLSearchParams({ name })}`}`
  print({ url }, json, () => url)
  if (port === undefined && server.port !== usualPort)
    process.stderr.write(`Port ${usualPort} is in use. The browser keeps edits by port, so earlier edits are not shown on this one.\n`)
  if (open && !(await openBrowser(url))) process.stderr.write('Cannot start a browser. Open the URL above.\n')
  process.stderr.write('Press Ctrl-C to stop.\n')
  return stopped.finally(server.close)
}
