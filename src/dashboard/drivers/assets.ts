/** The page's files, which build.mjs bundles from ui/. */
import { readdir, readFile } from 'node:fs/promises'
import { extname } from 'node:path'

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

/** By URL path. They are read in advance, so no request names a file. */
export async function readAssets(): Promise<ReadonlyMap<string, Asset>> {
  const folder = new URL('../assets/', import.meta.url)
  const assets = new Map<string, Asset>()
  for (const name of await readdir(folder))
    assets.set(name === 'page.html' ? '/' : `/${name}`, {
      type: assetTypes[extname(name)] ?? 'text/plain',
      body: await readFile(new URL(name, folder)),
    })
  return assets
}
