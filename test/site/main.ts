/**
 * Builds the manual of the repository in the current directory as a static site. A broken link or anchor fails the build.
 *
 *   npm run site -- [--out DIR] [--base /PATH/]
 *
 * DIR is dist/site by default, and must otherwise be new or empty. PATH is where the web server will serve the site.
 */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, posix, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { build } from 'vitepress'
import { exportSite } from '../../src/study/site/drivers/export.js'
import { readSite } from '../../src/study/site/drivers/files.js'
import { brokenLinksIn } from './links.js'
import { collectFiles } from './pages.js'

const dist = resolve(import.meta.dirname, '../..')
const defaultOut = join(dist, 'site')

/** Writes a VitePress project into `dir`, which must be directly in dist/ for its imports to resolve. */
function writeProject(dir: string, base: string): void {
  const files = collectFiles()
  files.set(
    '.vitepress/config.mjs',
    `import { configFor } from '../../test/site/config.js'\nexport default configFor(${JSON.stringify(base)})`,
  )
  files.set(
    '.vitepress/theme/index.js',
    "export { default } from 'vitepress/theme-without-fonts'\nimport '../../../../test/site/theme.css'",
  )
  for (const [path, content] of files) {
    mkdirSync(dirname(join(dir, path)), { recursive: true })
    writeFileSync(join(dir, path), content)
  }
}

/** Returns the broken links. If there are any, `out` stays as it was. */
async function buildSite(out: string, base: string): Promise<string[]> {
  const project = mkdtempSync(join(dist, 'site-project-'))
  const built = join(project, '.vitepress/dist')
  try {
    writeProject(project, base)
    await build(project)
    await exportSite(join(built, 'study'), { ...(await readSite([])), manualUrl: '../docs/README.html' })
    const broken = brokenLinksIn(built, base)
    if (broken.length > 0) return broken
    if (out === defaultOut) rmSync(out, { recursive: true, force: true })
    cpSync(built, out, { recursive: true })
    return []
  } finally {
    rmSync(project, { recursive: true, force: true })
  }
}

const { values } = parseArgs({ options: { out: { type: 'string', default: defaultOut }, base: { type: 'string', default: '/' } } })
const out = resolve(values.out)
if (out !== defaultOut && existsSync(out) && readdirSync(out).length > 0) {
  console.error(`${out} is not empty. Choose a new or empty directory.`)
  process.exit(2)
}

const broken = await buildSite(out, posix.join('/', values.base, '/'))
if (broken.length > 0) {
  console.error(`Broken links:\n${broken.join('\n')}`)
  process.exitCode = 1
} else {
  console.log(`Wrote the site to ${out}`)
}
