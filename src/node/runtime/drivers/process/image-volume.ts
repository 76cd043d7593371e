/**
 * The files of an image as a volume. Images stand for programs of the machine, and containers of any find the machine's files; so
 * does who mounts one, to be read only, without what no container sees and what each has for itself.
 */
import { existsSync, realpathSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { CodedError } from '../../../../base/errors.js'
import type { Mount } from '../../runtime.js'
import type { Level } from './level.js'

/** Directories that a container has for itself: an image has nothing in them. */
const own = ['/tmp', '/run', '/dev', '/proc', '/sys']

const isBelow = (path: string, place: string): boolean => path === place || path.startsWith(place === '/' ? '/' : `${place}/`)

/** What is not in an image, of what the machine has. */
function absent(hidden: readonly string[]): string[] {
  return [...own, ...hidden.filter((path) => existsSync(path)).map((path) => realpathSync(path))]
}

/** The mount with the directory of this machine that holds the image's files. Throws where this level cannot mount one, and for a subPath there is not. */
export function imageMount({ image, subPath = '', ...mount }: Mount, level: Level, hidden: readonly string[]): Mount {
  const fail = (why: string) => new CodedError('CreateContainer', `failed to mount image volume "${image}": ${why}`)
  if (level.name !== 'ns' || level.root !== 'overlay')
    throw fail('on the process runtime, image volumes need root on Linux; use --runtime oci')
  const path = join('/', subPath)
  const real = existsSync(path) ? realpathSync(path) : undefined
  if (real === undefined || absent(hidden).some((place) => isBelow(real, place))) throw fail(`subPath "${subPath}" does not exist`)
  return { ...mount, hostPath: real, image: image ?? '' }
}

/** Places below an image's directory that are to be empty, relative to it. What lies on another file system is not in it anyway. */
export function emptyPlaces(hostPath: string, hidden: readonly string[]): string[] {
  const places = absent(hidden)
  return places
    .filter((place) => !places.some((outer) => outer !== place && isBelow(place, outer)))
    .filter((place) => isBelow(place, hostPath) && existsSync(place) && statSync(place).dev === statSync(hostPath).dev)
    .map((place) => place.slice(hostPath === '/' ? 0 : hostPath.length))
}
