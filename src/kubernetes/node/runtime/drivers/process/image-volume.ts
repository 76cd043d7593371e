/**
 * Image volumes on the process runtime. Every container there sees the host's files in place of its image's. An image volume is therefore a
 * read-only view of the host's files, without the hidden and per-container directories.
 */
import { existsSync, realpathSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { CodedError } from '../../../../../base/errors.js'
import type { Mount } from '../../runtime.js'
import { isWithin } from '../mount-points.js'
import type { Level } from './level.js'

/** Directories that each container gets fresh, so they are empty in an image. */
const perContainer = ['/tmp', '/run', '/dev', '/proc', '/sys']

/** Returns the host paths that are not part of an image. */
function excludedPaths(hidden: readonly string[]): string[] {
  return [...perContainer, ...hidden.filter((path) => existsSync(path)).map((path) => realpathSync(path))]
}

/** Resolves an image volume's mount to a host directory. Throws if this level cannot mount image volumes or the subPath does not exist. */
export function imageMount({ image, subPath = '', ...mount }: Mount, level: Level, hidden: readonly string[]): Mount {
  const fail = (why: string) => new CodedError('CreateContainer', `failed to mount image volume "${image}": ${why}`)
  if (level.name !== 'ns' || level.root !== 'overlay')
    throw fail('on the process runtime, image volumes need root on Linux; use --runtime oci')
  const path = join('/', subPath)
  const real = existsSync(path) ? realpathSync(path) : undefined
  if (real === undefined || excludedPaths(hidden).some((directory) => isWithin(real, directory)))
    throw fail(`subPath "${subPath}" does not exist`)
  return { ...mount, hostPath: real, image: image ?? '' }
}

/**
 * Returns the directories under `hostPath` that must appear empty, relative to it. Other file systems are skipped, because the mount does
 * not include them.
 */
export function maskedDirectories(hostPath: string, hidden: readonly string[]): string[] {
  const excluded = excludedPaths(hidden)
  return excluded
    .filter((directory) => !excluded.some((outer) => outer !== directory && isWithin(directory, outer)))
    .filter((directory) => isWithin(directory, hostPath) && existsSync(directory) && statSync(directory).dev === statSync(hostPath).dev)
    .map((directory) => directory.slice(hostPath === '/' ? 0 : hostPath.length))
}
