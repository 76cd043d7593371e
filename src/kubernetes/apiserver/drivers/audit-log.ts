/** Implements AuditLog on a file, with lumberjack's rotation: backups are named NAME-TIME.EXT, optionally compressed, and pruned. */
import { createReadStream, createWriteStream } from 'node:fs'
import { open, readdir, rm, stat } from 'node:fs/promises'
import { basename, dirname, extname, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { CodedError, messageOf } from '../../../base/errors.js'
import { renameWhenFree } from '../../../base/machine/file-in-use.js'
import { makeDirectory } from '../../../base/machine/make-directory.js'
import { regularTargetOf } from '../../../base/machine/replace-file.js'
import type { OpenAuditLog } from '../audit/log.js'
import type { AuditLogSettings } from '../audit/protocol.js'

const megabyte = 1 << 20
const dayMs = 86_400_000

export const openAuditLog: OpenAuditLog = async (settings) => {
  if (settings.path === '-') return { append: (text) => written((done) => process.stdout.write(text, done)), close: async () => {} }
  let { file, size } = await openLogFile(settings.path)
  // Rotation must keep a symlink pointing at the log, and must not rename a device or pipe.
  const target = await regularTargetOf(settings.path)
  const [path, maxMegabytes] = target === undefined ? [settings.path, 0] : [target, settings.maxMegabytes]
  let pruning: Promise<void> = Promise.resolve()

  async function rotate(): Promise<void> {
    await file.close()
    const backup = backupName(path)
    await renameWhenFree(path, backup)
    ;({ file, size } = await openLogFile(path))
    // Compress and prune in the background, so that writes do not wait.
    pruning = pruning.then(() => pruneBackups({ ...settings, path }, backup)).catch(() => {})
  }

  return {
    async append(text) {
      const bytes = Buffer.byteLength(text)
      if (maxMegabytes > 0 && size > 0 && size + bytes > maxMegabytes * megabyte) await rotate()
      await file.appendFile(text)
      size += bytes
    },
    async close() {
      await pruning
      await file.close()
    },
  }
}

async function openLogFile(path: string): Promise<{ file: Awaited<ReturnType<typeof open>>; size: number }> {
  try {
    makeDirectory(dirname(path))
    const file = await open(path, 'a', 0o600)
    return { file, size: (await file.stat()).size }
  } catch (cause) {
    throw new CodedError('AuditLogFailed', `Cannot write the audit log "${path}": ${messageOf(cause)}`, { cause })
  }
}

/** audit-2026-01-31T10-20-30.123.log */
function backupName(path: string): string {
  const ending = extname(path)
  const time = new Date().toISOString().replaceAll(':', '-').replace('Z', '')
  return join(dirname(path), `${basename(path, ending)}-${time}${ending}`)
}

async function pruneBackups({ path, maxBackups, maxDays, compress }: AuditLogSettings, latest: string): Promise<void> {
  if (compress) {
    await pipeline(createReadStream(latest), createGzip(), createWriteStream(`${latest}.gz`, { mode: 0o600 }))
    await rm(latest)
  }
  const ending = extname(path)
  const stem = `${basename(path, ending)}-`
  const afterTime = (name: string) => /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}(.*)$/.exec(name.slice(stem.length))?.[1]
  const isBackup = (name: string) => name.startsWith(stem) && [ending, `${ending}.gz`].some((one) => one === afterTime(name))
  const names = (await readdir(dirname(path))).filter(isBackup).sort()
  const surplus = maxBackups > 0 ? names.slice(0, Math.max(0, names.length - maxBackups)) : []
  for (const name of names) {
    const file = join(dirname(path), name)
    const isOld = maxDays > 0 && (await stat(file)).mtimeMs < Date.now() - maxDays * dayMs
    if (isOld || surplus.includes(name)) await rm(file, { force: true })
  }
}

function written(write: (done: (error?: Error | null) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => write((error) => (error ? reject(error) : resolve())))
}
