/**
 * What a rebuilt image costs: one new 10 MB layer on a 500 MB base of 20,000 files, beside the first image. The goal is under a tenth of
 * the first import's time and disk.
 */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { openImageStore } from '../../src/kubernetes/images/drivers/store.js'
import { buildImage, ociArchiveOf, tarOf } from '../support/image-builder.js'
import { report, reportRatio } from './report.js'

const fileBytes = 25_000

/** Hexadecimal text, which gzip shrinks to about half. */
const layerOf = (directory: string, megabytes: number) =>
  tarOf(
    Array.from({ length: (megabytes * 1e6) / fileBytes }, (_, i) => ({
      name: `${directory}/${Math.floor(i / 10)}/${i}`,
      content: randomBytes(fileBytes / 2).toString('hex'),
    })),
  )

const dir = mkdtempSync(join(tmpdir(), 'troupe-bench-images-'))
const store = openImageStore({ dir: join(dir, 'store') })
const usedMiB = () => Number.parseInt(execFileSync('du', ['-sk', store.dir], { encoding: 'utf8' }), 10) / 1024

async function writeArchives(): Promise<void> {
  const base = await layerOf('usr', 500)
  const compressedBase = gzipSync(base, { level: 1 })
  const compress = (tar: Buffer) => (tar === base ? compressedBase : gzipSync(tar, { level: 1 }))
  for (const tag of ['first', 'rebuilt'])
    writeFileSync(join(dir, tag), await ociArchiveOf(await buildImage([base, await layerOf('app', 10)], { compress }), [`app:${tag}`]))
  // Otherwise the first import would wait for these writes.
  execFileSync('sync', ['-f', dir])
}

/** Each cost is from the start of the import. */
async function measure(tag: string, beforeMiB: number) {
  const startedAt = performance.now()
  await store.import(join(dir, tag))
  const importMs = performance.now() - startedAt
  const imported = { ms: importMs, MiB: usedMiB() - beforeMiB }
  const unpackAt = performance.now()
  await store.acquireLayers(`app:${tag}`)
  return { import: imported, 'import and unpack': { ms: importMs + performance.now() - unpackAt, MiB: usedMiB() - beforeMiB } }
}

try {
  await writeArchives()
  const first = await measure('first', 0)
  const rebuilt = await measure('rebuilt', usedMiB())
  for (const step of ['import', 'import and unpack'] as const)
    for (const unit of ['ms', 'MiB'] as const) {
      report({ bench: 'images', what: `${step}, first image`, unit }, [first[step][unit]])
      report({ bench: 'images', what: `${step}, rebuilt image`, unit }, [rebuilt[step][unit]])
      reportRatio('images', `${step}, rebuilt to first, ${unit === 'ms' ? 'time' : 'disk'}`, rebuilt[step][unit] / first[step][unit])
    }
} finally {
  await store.close()
  rmSync(dir, { recursive: true, force: true })
}
