/** The settings of I/O and clock faults in pods, and the effect that each asks of the runtime. */

import { type ClockSkew, type ContainerEffect, type IoFilter, type IoMethod, ioMethods, pathPattern } from '../../base/container-effects.js'
import { regexOf } from '../../kubernetes/api/regex.js'
import { type PlanReader, refusePlan } from '../plan/plan-reader.js'
import { show } from '../verdicts/report/parts.js'

export type IoTimeFault = { readonly containerNames?: readonly string[] } & (
  | ({ readonly type: 'pod-io-error'; readonly errno: number } & IoFilter)
  | ({ readonly type: 'pod-io-latency'; readonly delay: number } & IoFilter)
  | { readonly type: 'pod-disk-full'; readonly volumePath: string }
  | ({ readonly type: 'pod-clock-skew' } & ClockSkew)
)

const ENOSPC = 28
const allocatingMethods: readonly IoMethod[] = ['write', 'create', 'mkdir', 'mknod', 'symlink', 'link']
/** Chaos Mesh accepts them, but only the kernel makes these requests. */
const kernelMethods = ['forget', 'release', 'releasedir', 'bmap']
export const pathLengthMax = 1_024
const offsetMsMax = 100 * 365 * 86_400_000

export function containerEffectOf(fault: IoTimeFault, containerNames: readonly string[], seed = 0): ContainerEffect {
  if (fault.type === 'pod-clock-skew') return { ...fault, type: 'clock', containerNames }
  if (fault.type !== 'pod-disk-full') return { ...fault, type: 'io', containerNames, seed }
  return { ...fault, type: 'io', containerNames, seed, methods: allocatingMethods, percent: 100, errno: ENOSPC, isFull: true }
}

/** Without repeated or trailing slashes. */
export function parseAbsolutePath(reader: PlanReader, name: string): string {
  const path = reader.text(name)
  const names = path.split('/').filter(Boolean)
  if (!path.startsWith('/') || path.length > pathLengthMax || path.includes('\0') || names.some((one) => one === '.' || one === '..'))
    refusePlan(reader.at(name), `is ${show(path)}, but must be an absolute path of at most ${pathLengthMax} characters, without . or ..`)
  return `/${names.join('/')}`
}

export const isValidGlob = (glob: string): boolean =>
  typeof regexOf(pathPattern(glob)) !== 'string' && glob.split('/').every((name) => name === '**' || !name.includes('**'))

export function parsePathGlob(reader: PlanReader, name: string): string {
  const glob = parseAbsolutePath(reader, name)
  const volumePath = parseAbsolutePath(reader, 'volumePath')
  if (!isValidGlob(glob)) refusePlan(reader.at(name), `is ${show(glob)}, which is not a valid glob`)
  const literal = `${glob}/`.split(/[*?[]/)[0] ?? ''
  const directory = volumePath.replace(/\/?$/, '/')
  if (!literal.startsWith(directory) && !(/[*?[]/.test(glob) && directory.startsWith(literal)))
    refusePlan(reader.at(name), `is ${show(glob)}, which is outside volumePath ${show(volumePath)}`)
  return glob
}

/** In either case, as in Chaos Mesh. */
export function parseMethods(reader: PlanReader, name: string): readonly IoMethod[] {
  return reader.texts(name).map((given) => {
    const method = given.toLowerCase()
    if (kernelMethods.includes(method)) refusePlan(reader.at(name), `contains ${show(given)}, which is not supported: it is no system call`)
    return (
      ioMethods.find((known) => known === method) ??
      refusePlan(reader.at(name), `contains ${show(given)}; valid values: ${ioMethods.join(', ')}`)
    )
  })
}

export function parseTimeOffset(reader: PlanReader, name: string): number {
  const offset = reader.duration(name)
  return Math.abs(offset) <= offsetMsMax
    ? offset
    : refusePlan(reader.at(name), `is ${show(reader.take(name))}, but must be within 100 years`)
}
