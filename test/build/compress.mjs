/** Compresses the files of a package that Troupe reads itself, without Node's loaders. */
import { readFileSync, rmSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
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
    write(`${file}.gz`, gzipSync(readFileSync(file), { level: 9 }))
    rmSync(file)
  }
}
