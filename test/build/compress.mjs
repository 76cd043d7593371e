/** Compresses the files of a package that Troupe reads itself, without Node's loaders. */
import { readFileSync, rmSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { filesIn, write } from './project.mjs'

const isAsset = (file) => /\/assets\/.*\.(m?js|css)$/.test(file)

export function compressFiles() {
  for (const file of filesIn('dist').filter(isAsset)) {
    write(`${file}.gz`, gzipSync(readFileSync(file), { level: 9 }))
    rmSync(file)
  }
}
