/** Compresses the files of a package that Troupe reads itself, without Node's loaders. */
import { readFileSync, rmSync } from 'node:fs'
import { brotliCompressSync, constants, gzipSync } from 'node:zlib'
import { simulator } from './programs.mjs'
import { existing, filesIn, outputOf, write } from './project.mjs'

const isAsset = (file) => /\/assets\/.*\.(m?js|css)$/.test(file)
/** Only a first start reads these. Later ones have a cache in the user's folder. */
const isCodeCache = (file) => file.endsWith('.cjs.code')
/** Every thread would decompress its bundle again, and these have many threads. */
const loadedOften = ['controller', 'kubelet', 'store-replica'].map((name) => outputOf(existing(`actors/${name}.ts`), '.cjs'))
const isLoadedOnce = (file) => file === outputOf(simulator, '.cjs') || (/^dist\/actors\/.*\.cjs$/.test(file) && !loadedOften.includes(file))

export function compressFiles() {
  for (const file of filesIn('dist').filter((one) => isAsset(one) || isCodeCache(one) || isLoadedOnce(one))) {
    const bytes = readFileSync(file)
    // Brotli is smaller, and gzip is quicker to read when a cluster starts.
    if (isAsset(file)) write(`${file}.br`, brotliCompressSync(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } }))
    else write(`${file}.gz`, gzipSync(bytes, { level: 9 }))
    rmSync(file)
  }
}
