/** The systems that these suites install once and keep. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'

const cacheDir = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'troupe-test')

/** The folder appears only when it is complete. */
export async function cached(name: string, fill: (dir: string) => Promise<void>): Promise<string> {
  const dir = join(cacheDir, name)
  if (existsSync(dir)) return dir
  mkdirSync(cacheDir, { recursive: true })
  const partial = mkdtempSync(`${dir}-partial-`)
  try {
    await fill(partial)
    renameSync(partial, dir)
  } catch (error) {
    // Another test file may have installed the same system meanwhile.
    if (!existsSync(dir)) throw error
  } finally {
    rmSync(partial, { recursive: true, force: true })
  }
  return dir
}

export function debianMirror(): string {
  const [mirror] = execFileSync('apt-get', ['indextargets', '--format', '$(REPO_URI)', 'Label: Debian'], { encoding: 'utf8' }).split('\n')
  if (!mirror) throw new Error("This machine's apt sources name no Debian mirror. Run apt-get update.")
  return mirror
}
