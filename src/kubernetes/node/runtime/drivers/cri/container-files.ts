/** The files that CRI leaves to the kubelet: subPaths, volume ownership, /etc/hosts, termination messages and log rotation. */
import { createReadStream, existsSync, statSync } from 'node:fs'
import { mkdir, rename, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { buffer, text } from 'node:stream/consumers'
import { defaultLogLimits, type LogLimits } from '../../log-limits.js'
import type { ContainerConfig, Mount, SandboxConfig } from '../../runtime.js'
import { createMessageFile, messageFileOf } from '../container-table.js'
import { rotatedFiles, rotateLogFile } from '../log-file.js'
import { readLogFile } from '../log-reader.js'
import { bindPinned } from '../mount-points.js'
import { expandNodeMounts } from '../node-files.js'
import { withSubPath } from '../sub-path.js'
import { applyOwnership } from '../volume-files.js'
import { failure } from './connection.js'

/** Returns the container's mounts. Each subPath is bound in `directory`, and can be unmounted once the container has started. */
export async function prepareMounts(directory: string, config: ContainerConfig, { hostsFile }: SandboxConfig): Promise<Mount[]> {
  await Promise.all([directory, dirname(config.logPath)].map((path) => mkdir(path, { recursive: true })))
  const mounts: Mount[] = [{ hostPath: createMessageFile({ directory }), containerPath: config.terminationMessagePath, readOnly: false }]
  if (hostsFile) mounts.push({ hostPath: hostsFile, containerPath: '/etc/hosts', readOnly: false })
  for (const mount of expandNodeMounts(config.mounts)) {
    const { hostPath, subPath, ownership, image } = mount
    const bind = (pinned: string) => bindPinned(pinned, join(directory, `subpath-${mounts.length}`))
    try {
      if (ownership) await applyOwnership(hostPath, ownership)
      mounts.push(subPath && !image ? { ...mount, hostPath: await withSubPath(hostPath, subPath, bind) } : mount)
    } catch (error) {
      throw failure('CreateContainerConfig', error)
    }
  }
  return [...new Map(mounts.map((mount) => [mount.containerPath, mount])).values()]
}

/** The last 4 KiB of the message file, or else the last 80 lines and 2 KiB of `fallbackLog`. */
export async function readTerminationMessage(directory: string, fallbackLog: string | undefined): Promise<string> {
  const file = messageFileOf({ directory })
  const message = await stat(file)
    .then(({ size }) => (size > 0 ? text(createReadStream(file, { start: Math.max(0, size - 4096), end: size - 1 })) : ''))
    .catch(() => '')
  if (message || !fallbackLog) return message
  const lines = await buffer(
    readLogFile(fallbackLog, { follow: false, tailLines: 80, finished: () => true, signal: new AbortController().signal }),
  )
  const output = String(lines).replace(/\S+ \S+ (\S) ([^\n]*)\n/g, (_, tag: string, line: string) => (tag === 'P' ? line : `${line}\n`))
  return Buffer.from(output).subarray(-2048).toString()
}

/** Rotates a full log, or completes an interrupted rotation. If the container has exited meanwhile, the file is moved back. */
export async function rotateLog(path: string, reopen: () => Promise<unknown>, limits: LogLimits = defaultLogLimits): Promise<void> {
  const size = statSync(path, { throwIfNoEntry: false })?.size
  if (size !== undefined && size < limits.fileBytesMax) return
  if (size !== undefined) rotateLogFile(path, limits.filesMax)
  const [last] = rotatedFiles(path)
  await reopen().catch(() => (existsSync(path) || !last ? undefined : rename(last, path).catch(() => {})))
}
