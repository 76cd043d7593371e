/**
 * `troupe/pool`: loading it in a test runner's main process starts the run's pool of clusters. The pool has its own process, so that it
 * can clean up after a runner that was killed. node:test loads this file in every test process too, so it imports next to nothing.
 */
import '../base/platform/guard-unbundled.js'
import { CodedError } from '../base/errors.js'
import { pnpFlags } from '../base/node-flags.js'
import { requireNode } from '../base/require-node.js'
import { poolVariable } from '../cluster/threads/remote/drivers/pool-address.js'

const stopMsMax = 30_000
/** A Unix socket's path has at most 103 bytes on macOS. */
const parentBytesMax = 80

/** For `globalSetup` of Vitest and Jest. It does nothing if the run has a pool, as on a rerun in watch mode. */
// biome-ignore lint/style/noDefaultExport: the runners call the default export
export default function setup(): void {
  requireNode(process.versions)
  if (process.env[poolVariable]) return
  const size = process.env['TROUPE_POOL_SIZE'] ?? ''
  if (!/^([1-9]\d*)?$/.test(size))
    throw new CodedError('InvalidOption', `Cannot start the cluster pool: TROUPE_POOL_SIZE is "${size}", it must be a positive integer`)
  if (['NODE_TEST_CONTEXT', 'VITEST_WORKER_ID', 'JEST_WORKER_ID'].some((name) => process.env[name]))
    process.emitWarning(
      'troupe/pool was loaded by a test process, so files do not share it. Use globalSetup, or "node --require troupe/pool --test".',
      'TroupeWarning',
      'TROUPE_POOL_NOT_SHARED',
    )
  process.env[poolVariable] = startPool(size)
}

/** Returns the pool's directory. */
function startPool(size: string): string {
  const { existsSync, mkdtempSync, rmSync } = process.getBuiltinModule('node:fs')
  const { resolve } = process.getBuiltinModule('node:path')
  const temporary = resolve(process.getBuiltinModule('node:os').tmpdir())
  const parent = process.platform === 'win32' || Buffer.byteLength(temporary) <= parentBytesMax ? temporary : '/tmp'
  const directory = mkdtempSync(resolve(parent, 'troupe-'))
  const main = process.getBuiltinModule('node:url').fileURLToPath(new URL('../cli/local-clusters/pool-main.js', import.meta.url))
  // Detached, because Ctrl-C only cancels a run in watch mode, and Windows kills other children with their parent.
  const child = process.getBuiltinModule('node:child_process').spawn(process.execPath, [...pnpFlags(process), main, directory, size], {
    detached: true,
    windowsHide: true,
    stdio: ['pipe', 'ignore', 'inherit'],
    env: { ...process.env, NODE_OPTIONS: '' },
  })
  child.on('close', () => rmSync(directory, { recursive: true, force: true })).unref()
  // No runner has a hook for its end that watch mode skips, and an exit handler cannot await.
  process.on('exit', () => {
    child.stdin.destroy()
    const never = new Int32Array(new SharedArrayBuffer(4))
    for (let waitedMs = 0; existsSync(directory) && waitedMs < stopMsMax; waitedMs += 5) Atomics.wait(never, 0, 0, 5)
  })
  return directory
}

setup()
