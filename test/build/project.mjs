/** What is built, from which files, and where it goes. All paths are relative to the checkout, with forward slashes. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { posix } from 'node:path'

export const { basename, dirname, join, relative } = posix
export const has = (flag) => process.argv.includes(flag)

export const forPackage = has('--package') || has('--prepare')
/** The files and folders under `dir`, without the swap, lock and backup files of editors. */
export function filesIn(dir) {
  try {
    return readdirSync(dir, { withFileTypes: true })
      .filter(({ name }) => !/^[.#]|~$/.test(name))
      .flatMap((entry) => [`${dir}/${entry.name}`, ...(entry.isDirectory() ? filesIn(`${dir}/${entry.name}`) : [])])
  } catch (error) {
    if (error.code === 'ENOENT') return []
    throw error
  }
}

export const dashboardUi = 'src/study/dashboard/ui'
/** Code that only runs in a browser is bundled, and not compiled file by file. */
const browserFolders = [dashboardUi, ...['ui', 'worker', 'cluster'].map((name) => `src/study/site/${name}`)]
export const isForBrowser = (file) => browserFolders.some((folder) => file.startsWith(`${folder}/`))
export const dashboardAssets = 'dist/src/study/dashboard/assets'
export const studySiteAssets = 'dist/src/study/site/assets'
export const sources = ['src', 'actors', ...(forPackage ? [] : ['test'])]
  .flatMap(filesIn)
  .filter((file) => /(?<!\.d)\.ts$/.test(file) && !isForBrowser(file))
export const outputOf = (source, extension = '.js') => join('dist', source.replace(/\.ts$/, extension))

/** For a file that the build treats specially, so that renaming it cannot turn that off. */
export function existing(source) {
  if (!sources.includes(source)) throw new Error(`The build names ${source}, which does not exist`)
  return source
}

export const manifest = JSON.parse(readFileSync('package.json', 'utf8'))

/** `exports` in package.json is the table of entry points. An entry with a `require` condition is also built as CommonJS. */
export const entryPoints = Object.values(manifest.exports)
  .filter((entry) => typeof entry === 'object')
  .map((entry) => ({ source: (entry.import ?? entry).default.replace(/^\.\/dist\/(.*)\.js$/, '$1.ts'), commonJs: 'require' in entry }))

/** Piscina finds its worker beside itself, and msgpackr's addon is native. */
export const bundling = { bundle: true, platform: 'node', target: 'node20', external: ['piscina', 'msgpackr-extract'], logLevel: 'error' }

/** The bundles are most of the package's size. They keep their names, for stack traces, and short lines, which Node prints with an error. */
export const compact = forPackage ? { minifyWhitespace: true, lineLimit: 160 } : {}

export function write(file, text) {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
}

/** How a module in `dir` imports `file`. */
export const specifierOf = (dir, file) => relative(dir, file).replace(/^(?!\.)/, './')
