/** Truncates one file of a pod's claim, or flips its bits. claim-files.ts keeps it inside the claim. */
import { fstatSync, ftruncateSync, readSync, writeSync } from 'node:fs'
import { type FileHandle, stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { pathPattern } from '../../../../base/container-effects.js'
import type { FileEffect } from '../../../../base/pod-effects.js'
import { createRandom, type Random } from '../../../../base/random.js'
import { regexOf } from '../../../api/regex.js'
import { resolvePath } from '../../runtime/drivers/oci/tracer/procfs.js'
import type { ContainerConfig, Mount } from '../../runtime/runtime.js'
import { listFiles, openClaim, openFile, withEntry } from './claim-files.js'
import type { FaultMeter } from './meter.js'

export interface MountingContainer {
  readonly config: Pick<ContainerConfig, 'name' | 'mounts'>
  readonly engine?: { readonly pid: number }
}

/** `pid` is the first process of the container. */
type LiveMount = Mount & { readonly pid: number }

const listedBitsMax = 8

export async function damageFile(meter: FaultMeter, containers: readonly MountingContainer[], effect: FileEffect): Promise<void> {
  const mounts = writableMounts(containers, effect)
  if (!mounts[0]) {
    meter.detail = `no running container can write to volume "${effect.volume}"`
    return
  }
  const root = await openClaim(mounts[0].hostPath)
  try {
    const files = new Set((await Promise.all(mounts.map((mount) => mountedFiles(root, mount)))).flat())
    const damage = await damageOne(root, [...files].sort(), effect)
    if (damage) meter.hits++
    meter.detail = damage ?? `no eligible file matches ${JSON.stringify(effect.path)} in volume "${effect.volume}"`
  } finally {
    await root.close()
  }
}

function writableMounts(containers: readonly MountingContainer[], { mounts }: FileEffect): LiveMount[] {
  return mounts.flatMap(({ container, mountPath }) => {
    const { config, engine } = containers.find((one) => one.config.name === container) ?? {}
    const [mount, other] = config?.mounts.filter(({ containerPath }) => resolve(containerPath) === resolve('/', mountPath)) ?? []
    if (other) throw new Error(`container "${container}" mounts more than one volume at ${mountPath}`)
    return engine && mount && !mount.readOnly ? { ...mount, pid: engine.pid } : []
  })
}

/** None if the volume's path or the subPath no longer leads to what the container has mounted. */
async function mountedFiles(root: FileHandle, { pid, containerPath, subPath = '' }: LiveMount): Promise<string[]> {
  const mounted = await stat(`/proc/${pid}/root${resolvePath(pid, containerPath, true)}`, { bigint: true }).catch(() => undefined)
  const path = resolve('/', subPath).replace(/\/$/, '')
  const files = await withEntry(root, path, async (entry) => {
    const { dev, ino } = await entry.stat({ bigint: true })
    return dev === mounted?.dev && ino === mounted.ino ? listFiles(entry, path) : []
  })
  return files ?? []
}

/** Resolves with a description of the damage, if there was any. */
async function damageOne(
  root: FileHandle,
  files: readonly string[],
  { path: glob, volume, damage, seed }: FileEffect,
): Promise<string | undefined> {
  const random = createRandom(`file/${seed}`)
  const pattern = regexOf(pathPattern(`/${glob}`))
  if (typeof pattern === 'string') throw new Error(`invalid glob ${JSON.stringify(glob)}: ${pattern}`)
  for (const path of random.shuffle(files.filter((one) => pattern.test(one)))) {
    const file = await openFile(root, path)
    if (!file) continue
    try {
      // Synchronous, to leave the application little time to write between the read and the change.
      const change = 'bytes' in damage ? truncate(file.fd, damage.bytes) : flipBits(file.fd, damage.bits, random)
      if (!change) continue
      // A later power loss must not undo the damage.
      await file.sync()
      return `${JSON.stringify(path.slice(1))} in volume "${volume}": ${change}`
    } finally {
      await file.close()
    }
  }
  return undefined
}

function truncate(fd: number, bytes: number): string | undefined {
  const { size } = fstatSync(fd)
  if (size === 0) return undefined
  const left = Math.max(0, size - bytes)
  ftruncateSync(fd, left)
  return `truncated from ${size} to ${left} bytes`
}

/** No bit is flipped twice. */
function flipBits(fd: number, count: number, random: Random): string | undefined {
  const { size } = fstatSync(fd)
  const positions = new Set<number>()
  while (positions.size < Math.min(count, 8 * size)) positions.add(8 * Math.floor(random.float() * size) + random.below(8))
  const flipped: string[] = []
  const byte = Buffer.alloc(1)
  for (const position of [...positions].sort((a, b) => a - b)) {
    const offset = Math.floor(position / 8)
    const bit = position % 8
    if (readSync(fd, byte, 0, 1, offset) === 0) break
    writeSync(fd, Buffer.of(byte.readUInt8() ^ (1 << bit)), 0, 1, offset)
    flipped.push(`bit ${bit} of byte ${offset}`)
  }
  const more = flipped.length > listedBitsMax ? ` and ${flipped.length - listedBitsMax} more` : ''
  return flipped.length > 0 ? `flipped ${flipped.slice(0, listedBitsMax).join(', ')}${more}` : undefined
}
