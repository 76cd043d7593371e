/** Copies a directory tree with its owners, modes, links and holes, including files that rootless containers created under other ids. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir } from 'node:fs/promises'
import { dirname } from 'node:path'
import { text } from 'node:stream/consumers'
import { renameWhenFree } from './file-in-use.js'
import { removeTree, spawnInUserNamespace, subordinateIds } from './user-namespace.js'

async function succeeded(child: ChildProcess): Promise<void> {
  const [[code, signal], errors] = await Promise.all([once(child, 'close'), child.stderr ? text(child.stderr) : ''])
  if (code !== 0) throw new Error(errors.split('\n')[0] || `cp ended with ${signal ?? code}`)
}

/** Copies `source` to `target`, which appears only when the copy is complete. Both paths must be absolute, and `target` must not exist. */
export async function copyTree(source: string, target: string): Promise<void> {
  const draft = `${target}.new`
  const args = ['-a', `${source}/.`, draft]
  const ids = process.platform === 'linux' && process.getuid?.() !== 0 ? subordinateIds() : undefined
  // A user can have subordinate ids while user namespaces are disabled. Then no container has used those ids, and a plain cp works.
  const canMap =
    ids &&
    (await succeeded(spawnInUserNamespace(['true'], { ids })).then(
      () => true,
      () => false,
    ))
  await mkdir(dirname(target), { recursive: true, mode: 0o750 })
  await removeTree(draft)
  try {
    await succeeded(canMap ? spawnInUserNamespace(['cp', ...args], { ids }) : spawn('cp', args))
    await renameWhenFree(draft, target)
  } finally {
    await removeTree(draft)
  }
}
