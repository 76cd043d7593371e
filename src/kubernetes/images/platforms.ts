/** Which platforms' images a machine accepts, in order of preference. The rules are containerd's. */
import { CodedError } from '../../base/errors.js'
import { asString, type JsonObject } from './json.js'

export interface Platform {
  /** Such as `linux/amd64`. */
  readonly name: string
  /** The variant as a number: 7 for `v7`. */
  readonly level: number
}

const aliases: Readonly<Record<string, string>> = {
  x86_64: 'amd64',
  'x86-64': 'amd64',
  i386: '386',
  aarch64: 'arm64',
  armhf: 'arm',
  armel: 'arm',
}
const defaultLevels: Readonly<Record<string, number>> = { amd64: 1, arm64: 8, arm: 7, armel: 6 }
const siblings: Readonly<Record<string, Platform>> = {
  'linux/amd64': { name: 'linux/386', level: 0 },
  'linux/arm64': { name: 'linux/arm', level: 8 },
}

function normalize(os: string, given: string, variant: string): Platform {
  const architecture = Object.hasOwn(aliases, given) ? (aliases[given] ?? given) : given
  const level = Number.parseFloat(variant.replace(/^v/, '')) || (defaultLevels[given] ?? defaultLevels[architecture] ?? 0)
  return { name: `${os || 'linux'}/${architecture}`, level }
}

/** The platform that an index entry or image configuration declares, if any. */
export function declaredPlatform(fields: JsonObject): Platform | undefined {
  const [os = '', architecture = '', variant = ''] = ['os', 'architecture', 'variant'].map((key) => asString(fields[key]).toLowerCase())
  return architecture === '' ? undefined : normalize(os, architecture, variant)
}

/** Parses a comma-separated list. Each platform is followed by its 32-bit sibling. Throws 'InvalidOption'. */
export function acceptedPlatforms(list: string): Platform[] {
  return list.split(',').flatMap((text) => {
    const [, architecture, variant = ''] = /^linux\/([\w-]+)(?:\/(v\d[\d.]*))?$/.exec(text.trim().toLowerCase()) ?? []
    if (architecture === undefined)
      throw new CodedError('InvalidOption', `invalid platform ${JSON.stringify(text)}: expected linux/ARCH[/VARIANT], such as linux/amd64`)
    const platform = normalize('linux', architecture, variant)
    const sibling = siblings[platform.name]
    return sibling ? [platform, sibling] : [platform]
  })
}

export const preferredPlatform = (list: string): string => acceptedPlatforms(list)[0]?.name ?? ''

/** The candidate for the first accepted architecture: the newest variant up to the accepted one, or else the oldest above it. */
export function bestMatch<T extends { readonly platform: Platform | undefined }>(candidates: readonly T[], list: string): T | undefined {
  for (const { name, level } of acceptedPlatforms(list)) {
    const levelOf = ({ platform }: T) => platform?.level ?? 0
    const matching = candidates.filter(({ platform }) => platform?.name === name)
    const [supported] = matching.filter((one) => levelOf(one) <= level).sort((a, b) => levelOf(b) - levelOf(a))
    const best = supported ?? matching.sort((a, b) => levelOf(a) - levelOf(b))[0]
    if (best !== undefined) return best
  }
  return candidates.find(({ platform }) => platform === undefined)
}

export function wrongPlatform(offered: readonly string[], list: string): CodedError {
  const accepted = [...new Set(acceptedPlatforms(list).map(({ name }) => name))].join(' or ')
  const linux = offered.find((name) => name.startsWith('linux/'))
  // The new platform goes last, so that other images stay native.
  const setting = [...new Set([...list.split(','), linux])].join(',')
  const hint = linux ? `. If it has an emulator (binfmt_misc or Rosetta), set TROUPE_IMAGE_PLATFORM=${setting}` : ''
  return new CodedError(
    'UnsupportedPlatform',
    `the image is built for ${offered.join(', ') || 'no platform'}, but this machine needs ${accepted}${hint}`,
  )
}
