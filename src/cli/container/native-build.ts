/** koffi's native code for the container. It comes in one package for each platform, and npm installs only the host's. */
import { once } from 'node:events'
import { createReadStream, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, posix } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { spawnCommand } from '../../base/machine/spawn-command.js'
import { decompress, readTar } from '../../kubernetes/images/drivers/tar.js'
import { nativePackageFiles } from './package-files.js'
import type { FileSet } from './send-files.js'

/** The platforms on which a fault uses koffi. */
const buildNames: Readonly<Record<string, string>> = {
  'linux/amd64': '@koromix/koffi-linux-x64',
  'linux/arm64': '@koromix/koffi-linux-arm64',
}

export interface NativeBuild {
  /** NAME@VERSION */
  readonly id: string
  /** Its files in the layout of packageFiles(): the installed ones, or else a download. */
  files(signal: AbortSignal | undefined): Promise<FileSet>
}

/** `layout` is the result of packageFiles(). Undefined if that lacks koffi, or no fault would use it on `platform`. */
export function nativeBuildFor(layout: ReadonlyMap<string, string>, platform: string): NativeBuild | undefined {
  const name = buildNames[platform]
  const manifest = layout.get('node_modules/koffi/package.json')
  if (!name || !manifest) return undefined
  const { version } = JSON.parse(readFileSync(manifest, 'utf8'))
  return {
    id: `${name}@${version}`,
    files: async (signal) => nativePackageFiles(name, version, dirname(manifest)) ?? download(name, version, signal),
  }
}

/** The host's npm has the user's registry, login, proxy and CAs, which a build would lack. It also checks the package's digest. */
async function download(name: string, version: string, signal: AbortSignal | undefined): Promise<FileSet> {
  const directory = mkdtempSync(join(tmpdir(), 'troupe-koffi-'))
  try {
    const settings = ['--prefer-offline', '--fetch-retries=0', '--fetch-timeout=30000', '--no-update-notifier', '--loglevel=error']
    const npm = await spawnCommand('npm', ['pack', `${name}@${version}`, '--pack-destination', directory, ...settings], {
      stdio: ['ignore', 'ignore', 'pipe'],
      windowsHide: true,
      signal,
    })
    const [[code], errors] = await Promise.all([once(npm, 'close'), npm.stderr && buffer(npm.stderr)])
    const [archive] = readdirSync(directory)
    if (code !== 0 || !archive) throw new Error(String(errors).split(/\r?\n/)[0] || `npm exited with code ${code}`)
    const files = new Map<string, Buffer>()
    await readTar(decompress(createReadStream(join(directory, archive))), async (header, content) => {
      const path = /^package\/([\w./-]+)$/.exec(posix.normalize(header.name))?.[1]
      if (path && header.type === 'file') files.set(`node_modules/${name}/${path}`, await buffer(content))
    })
    return files
  } finally {
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
  }
}
