/** Reads static pod manifests from disk. As upstream, it skips hidden files and subdirectories, and the path need not exist yet. */
import { createHash } from 'node:crypto'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '../../../../base/errors.js'
import { exactJson } from '../../../api/codec/exact-json.js'
import type { Pod } from '../../../api/types/core-v1.js'
import { readYamlFile } from '../../../client/drivers/user-file.js'
import type { Manifest } from '../static-pods.js'

export async function readManifests(path: string, node: string): Promise<Manifest[]> {
  const files = await readdir(path).then(
    (names) => names.filter((name) => !name.startsWith('.')).map((name) => join(path, name)),
    (error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOTDIR' && error.code !== 'ENOENT') throw error
      return [path]
    },
  )
  const manifests: Manifest[] = []
  for (const file of files.sort()) {
    const stats = await stat(file).catch(() => undefined)
    if (!stats?.isFile()) continue
    manifests.push(await readManifest(file, node).catch((error: unknown) => ({ file, error: messageOf(error) })))
  }
  return manifests
}

async function readManifest(file: string, node: string): Promise<Manifest> {
  const documents = await readYamlFile(file, { maxMiB: 1, regularOnly: true })
  const pod = documents[0]?.value as Pod | null | undefined
  if (documents.length !== 1 || pod?.apiVersion !== 'v1' || pod.kind !== 'Pod' || typeof pod.metadata?.name !== 'string')
    throw new Error('the file must contain exactly one v1 Pod with a metadata.name')
  return {
    file,
    pod,
    hash: createHash('sha256')
      .update(`${node}\n${exactJson(pod)}`)
      .digest('hex')
      .slice(0, 32),
  }
}
