/** The page's files, which build.mjs bundles from ui/. */
import { readdir, readFile } from 'node:fs/promises'
import { extname } from 'node:path'
import { promisify } from 'node:util'
import { brotliDecompress } from 'node:zlib'

export interface Asset {
  readonly type: string
  readonly body: Buffer
}

export const assetTypes: Readonly<Record<string, string>> = {
  '.html': 'text/html',
  '.js': 'text/javascript',
  '.mjs': 'text/javascript',
  '.css': 'text/css',
  '.svg': 'image/svg+xml',
}

/** A package has the larger files compressed, as NAME.br. */
export async function readAssetFolder(folder: URL): Promise<[name: string, body: Buffer][]> {
  const read = async (name: string): Promise<[string, Buffer]> => {
    const bytes = await readFile(new URL(name, folder))
    return name.endsWith('.br') ? [name.slice(0, -'.br'.length), await promisify(brotliDecompress)(bytes)] : [name, bytes]
  }
  return Promise.all((await readdir(folder)).map(read))
}

/** By URL path. They are read in advance, so no request names a file. */
export async function readAssets(): Promise<ReadonlyMap<string, Asset>> {
  const folder = new URL('../assets/', import.meta.url)
  const assets = new Map<string, Asset>()
  for (const [name, body] of await readAssetFolder(folder))
    assets.set(name === 'page.html' ? '/' : `/${name}`, {
      type: assetTypes[extname(name)] ?? 'text/plain',
      body,
    })
  return assets
}
