/** Values for tap's `skip`: false, or what this platform lacks. */
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export const isWindows = process.platform === 'win32'

const onWindows = (reason: string): string | false => isWindows && reason
export const noFileModes = onWindows('Windows has no file modes')
export const noSignals = onWindows('Windows has no Unix signals')
export const noSpecialFiles = onWindows('Windows has no FIFOs and Unix sockets')
export const noShellScripts = onWindows('Windows cannot run shell scripts')

/** Windows refuses them outside Developer Mode. Wine reports success and creates nothing. */
export function noLinks(): string | false {
  const dir = mkdtempSync(join(tmpdir(), 'link-probe-'))
  const reason = 'symbolic links are missing: turn on Developer Mode'
  try {
    symlinkSync(process.execPath, join(dir, 'link'))
    return !existsSync(join(dir, 'link')) && reason
  } catch {
    return reason
  } finally {
    rmSync(dir, { recursive: true })
  }
}

/** As on macOS. */
export async function noLoopbackRange(): Promise<string | false> {
  const server = createServer().listen(0, '127.244.9.1')
  try {
    await once(server, 'listening')
    return false
  } catch {
    return 'the loopback interface has only 127.0.0.1'
  } finally {
    server.close()
  }
}
