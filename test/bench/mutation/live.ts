/** Runs the live part of the README's search on a cluster whose source has one mutant. */
import { spawnSync } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildWithChange, extract } from './copy.js'

/** A probe leaves the simulated part out of the search. This one runs only before and after the faults, so the plans stay the same. */
const plan = { name: 'live', duration: '1ms', probes: [{ name: 'api', check: { type: 'object', path: '/api/v1/namespaces/default' } }] }

export function searchLive(revision, folder, site) {
  extract(revision, folder)
  buildWithChange(folder, site)
  writeFileSync(join(folder, 'live.json'), JSON.stringify(plan))
  const words = ['chaos', 'search', 'live.json', '--budget', '2m', '--seed', '1', '--json']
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
