/** Runs `troupe hunt` in an unpacked archive. */
import { troupe } from '../support/troupe.js'

/** By default, the hunt must find something. Its paths are relative, as they were when the files were written. */
export async function huntIn(dir: string, flags: string, command: string[], exitCode = 6) {
  const args = `hunt -q --json --manifests crd.yaml --settle 200ms --recovery 300ms ${flags} --`.split(' ')
  const before = process.cwd()
  process.chdir(dir)
  const running = troupe([...args, ...command], { TROUPE_STATE_DIR: dir })
  process.chdir(before)
  const { code, stdout, stderr } = await running
  if (code !== exitCode) throw new Error(`The hunt exited with ${code}: ${stderr}${stdout}`)
  return JSON.parse(stdout)
}

/** The flags that all hunts of the archive 86567b78-hunt had, and its accepted findings. */
export const acceptingFlags = '--jobs 1 --repair-timeout 600ms --accepted hunt-accepted.yaml'
