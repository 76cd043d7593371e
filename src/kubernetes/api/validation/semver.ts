/** Parses and compares semantic versions as github.com/blang/semver does, for LeaseCandidates and CEL. */
import { quoted } from './go-text.js'

/** A version such as `1.2.3-rc.1`. Build metadata does not affect the order and is dropped. */
export interface Version {
  readonly numbers: readonly bigint[]
  readonly preRelease: readonly (bigint | string)[]
}

function numberError(name: string, digits: string): string | undefined {
  if (!/^[0-9]*$/.test(digits)) return `Invalid character(s) found in ${name.toLowerCase()} number ${quoted(digits)}`
  if (/^0./.test(digits)) return `${name} number must not contain leading zeroes ${quoted(digits)}`
  return digits === '' ? 'strconv.ParseUint: parsing "": invalid syntax' : undefined
}

/** Returns the version, or blang/semver's error message. */
export function parseSemver(text: string): Version | string {
  if (text === '') return 'Version string empty'
  const [, major, minor, rest] = /^([^.]*)\.([^.]*)\.(.*)$/s.exec(text) ?? []
  if (major === undefined || minor === undefined || rest === undefined) return 'No Major.Minor.Patch elements found'
  const plus = rest.indexOf('+')
  const beforeBuild = plus < 0 ? rest : rest.slice(0, plus)
  const dash = beforeBuild.indexOf('-')
  const patch = dash < 0 ? beforeBuild : beforeBuild.slice(0, dash)
  const message = numberError('Major', major) ?? numberError('Minor', minor) ?? numberError('Patch', patch)
  if (message !== undefined) return message
  const preRelease = dash < 0 ? [] : beforeBuild.slice(dash + 1).split('.')
  for (const part of preRelease) {
    if (part === '') return 'Prerelease is empty'
    if (/^0[0-9]+$/.test(part)) return `Numeric PreRelease version must not contain leading zeroes ${quoted(part)}`
    if (!/^[0-9A-Za-z-]+$/.test(part)) return `Invalid character(s) found in prerelease ${quoted(part)}`
  }
  for (const part of plus < 0 ? [] : rest.slice(plus + 1).split('.')) {
    if (part === '') return 'Build meta data is empty'
    if (!/^[0-9A-Za-z-]+$/.test(part)) return `Invalid character(s) found in build meta data ${quoted(part)}`
  }
  return { numbers: [major, minor, patch].map(BigInt), preRelease: preRelease.map((part) => (/^[0-9]+$/.test(part) ? BigInt(part) : part)) }
}

/** Returns a negative number if `a` is older than `b`, zero if they are equal, and otherwise a positive number. */
export function compareSemver(a: Version, b: Version): number {
  for (const [i, number] of a.numbers.entries()) if (number !== b.numbers[i]) return number < (b.numbers[i] ?? 0n) ? -1 : 1
  if (a.preRelease.length === 0 || b.preRelease.length === 0) return Math.sign(b.preRelease.length - a.preRelease.length)
  for (const [i, part] of a.preRelease.entries()) {
    const other = b.preRelease[i]
    if (other === undefined) return 1
    if (part === other) continue
    if (typeof part !== typeof other) return typeof part === 'bigint' ? -1 : 1
    return part < other ? -1 : 1
  }
  return a.preRelease.length === b.preRelease.length ? 0 : -1
}
