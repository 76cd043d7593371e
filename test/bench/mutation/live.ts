/** Runs the README's search of actor faults on a cluster whose source has one mutant. */
import { spawnSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { buildWithChange, extract } from './copy.js'

export function searchLive(revision, folder, site) {
  extract(revision, folder)
  buildWithChange(folder, site)
  const words = ['chaos', 'search', '--faults', 'actors', '--budget', '2m', '--seed', '1', '--json']
  const began = performance.now()
  const { stdout, stderr } = spawnSync(process.execPath, [join(folder, 'dist/src/cli/main.js'), ...words], {
    cwd: folder,
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
  })
  rmSync(folder, { recursive: true })
  const { outcome, reasons } = stdout ? JSON.parse(stdout).search : { outcome: 'error', reasons: [stderr.slice(-400)] }
  return { outcome, message: reasons?.join('; ').slice(0, 400), seconds: (performance.now() - began) / 1000 }
}
