/** Checks a change to a small repository, in this process. */
import { rmSync } from 'node:fs'
import { join, relative } from 'node:path'
import { checkManifests } from '../../../src/library/sim.js'
import { repository, write } from './gitops-samples.js'

/**
 * Commits `base`, and checks `change` against it. A file that maps to null is deleted. Without a change, it checks `base` by itself.
 * `found` has each open finding as "RULE FILE:LINE", and `objects` those of all applications.
 */
export async function checkChange(t, base, change?, options = {}) {
  const root = repository(t, base)
  const files = Object.entries(change ?? {})
  for (const [path, content] of files) if (content === null) rmSync(join(root, path))
  write(root, Object.fromEntries(files.filter(([, content]) => content !== null)))
  const settings = { steps: ['validate'], seeds: 1, offline: true, ...(change && { base: 'HEAD' }), ...options }
  const result = await checkManifests(root, settings)
  const open = result.findings.filter(({ isInBase, accepted }) => !isInBase && !accepted)
  return {
    ...result,
    found: open.map(({ rule, location }) => `${rule} ${relative(root, location.file)}:${location.line}`),
    said: [...open.map(({ message }) => message), ...result.notChecked].join('\n'),
    objects: result.applications.flatMap(({ objects = [] }) => objects),
  }
}
