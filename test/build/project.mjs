/** What is built, from which files, and where it goes. All paths are relative to the checkout, with forward slashes. */
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { posix } from 'node:path'

export const { basename, dirname, join, relative } = posix
export const has = (flag) => process.argv.includes(flag)

export const forPackage = has('--package') || has('--prepare')
export const filesIn = (dir) =>
  existsSync(dir) ? readdirSync(dir, { recursive: true }).map((file) => join(dir, file.replaceAll('\\', '/'))) : []
export const dashboardUi = 'src/dashboard/ui'
/** Code that only runs in a browser is bundled, and not compiled file by file. */
export const browserFolders = [dashboardUi, ...['ui', 'worker', 'cluster'].map((name) => `src/study/site/${name}`)]
export const studySiteAssets = 'dist/src/study/site/assets'
export const sources = ['src', 'actors', ...(forPackage ? [] : ['test'])]
  .flatMap(filesIn)
  .filter((file) => /(?<!\.d)\.ts$/.test(file) && !browserFolders.some((folder) => file.startsWith(`${folder}/`)))
export const outputOf = (source, extension = '.js') => join('dist', source.replace(/\.ts$/, extension))
export const modifiedAt = (file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0
export const scriptModifiedAt = Math.max(...['build.mjs', 'package.json', ...filesIn('test/build')].map(modifiedAt))
export const newest = Math.max(scriptModifiedAt, ...sources.filter((file) => !file.startsWith('test/')).map(modifiedAt))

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
