/**
 * Finds the API versions that a chart tests for. `helm template` reports every version that its client library knows, even a removed one,
 * and no flag takes one away. So such a test can succeed there although it fails on a cluster.
 */
import { existsSync } from 'node:fs'
import { readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'

/** Helm's own limit for an unpacked chart. */
const maxOutputLength = 100 * 2 ** 20
const probe = /APIVersions\.Has\s+"([^"]+)"/g

/** A tar file holds its members' text unchanged. A file that cannot be read was not rendered either. */
async function probesIn(file: string): Promise<string[]> {
  const unpack = (bytes: Buffer): Promise<Buffer> | Buffer => (file.endsWith('gz') ? promisify(gunzip)(bytes, { maxOutputLength }) : bytes)
  const text = await readFile(file)
    .then(unpack)
    .then(String, () => '')
  return [...text.matchAll(probe)].map(([, version = '']) => version)
}

/** Empty for a chart that is not on this machine. */
export async function probedVersions(chart: string): Promise<Set<string>> {
  if (!existsSync(chart)) return new Set()
  const files = (await stat(chart)).isDirectory() ? (await readdir(chart, { recursive: true })).map((name) => join(chart, name)) : [chart]
  const found: string[] = []
  for (const file of files) if (/\.(ya?ml|tpl|t?gz)$/.test(file)) found.push(...(await probesIn(file)))
  return new Set(found)
}
