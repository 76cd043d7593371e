/** Whether an ARM64 machine also runs x86-64 programs, or the reverse, through QEMU or Rosetta. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The other platform, and the e_machine field of its ELF header. */
const counterparts: Readonly<Record<string, readonly [platform: string, machine: string]>> = {
  arm64: ['linux/amd64', '3e00'],
  amd64: ['linux/arm64', 'b700'],
}

function readOr<T>(fallback: T, read: () => T): T {
  try {
    return read()
  } catch {
    return fallback
  }
}

/** `isOwnContainer` is true under `troupe up --in`. */
export function emulatedPlatforms(architecture: string, isOwnContainer: boolean, directory = '/proc/sys/fs/binfmt_misc'): string[] {
  const [platform, machine] = counterparts[architecture] ?? []
  if (!platform) return []
  const names = readOr([], () => readdirSync(directory))
  // A container cannot see the kernel's list. The engines' virtual machines on ARM64 come with an emulator.
  if (names.length === 0) return isOwnContainer && architecture === 'arm64' ? [platform] : []
  const textOf = (name: string): string => readOr('', () => readFileSync(join(directory, name), 'utf8'))
  // Without the flag F, the kernel would look for the emulator inside the image.
  const entry = new RegExp(`^enabled\\n.*\\nflags: \\w*F.*\\nmagic 7f454c46\\w{28}${machine}`, 's')
  return textOf('status').startsWith('enabled') && names.some((name) => entry.test(textOf(name))) ? [platform] : []
}
