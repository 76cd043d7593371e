/** Bundles the dashboard and the study site. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { build } from 'esbuild'
import { dashboardAssets, dashboardUi, join, studySiteAssets, write } from './project.mjs'

const forBrowsers = { target: ['chrome120', 'firefox121', 'safari17'], bundle: true, minify: true, metafile: true, logLevel: 'error' }

/** A hash in a chunk's name would depend on the location of node_modules. */
const asPage = { ...forBrowsers, format: 'esm', splitting: true, chunkNames: '[name]', loader: { '.html': 'copy', '.svg': 'copy' } }

/** Runs `bundle` unless its results exist, and adds the licence of every package in its results. */
async function bundleAssets(outdir, bundle) {
  const licenses = join(outdir, 'licenses.txt')
  if (existsSync(licenses)) return
  const inputs = (await Promise.all(bundle(outdir))).flatMap(({ metafile }) => Object.keys(metafile.inputs))
  const packages = new Set(inputs.flatMap((file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []))
  const licenseOf = (dir) =>
    join(
      dir,
      readdirSync(dir).find((name) => /^licen[sc]e/i.test(name)),
    )
  write(
    licenses,
    [...packages].map((dir) => `${dir.split('node_modules/').at(-1)}\n\n${readFileSync(licenseOf(dir), 'utf8')}`).join('\n\n'),
  )
}

export const bundleDashboard = () =>
  bundleAssets(dashboardAssets, (outdir) => [
    build({
      ...asPage,
      entryPoints: ['main.tsx', 'page.html', 'icon.svg'].map((file) => join(dashboardUi, file)),
      outdir,
      outExtension: { '.js': '.mjs' },
    }),
  ])

/** Each is one classic script. The assert package reads `process.env`. The planted bugs are left out of the cluster. */
const studySiteWorkers = {
  'lesson-worker.js': { entryPoints: ['src/study/site/worker/main.ts'], define: { process: '{ "env": {} }' } },
  'cluster-worker.js': { entryPoints: ['src/study/site/cluster/worker.ts'], external: ['./patched.mjs'] },
}

/** Its scripts end in .js, because some file servers send the wrong type for .mjs. */
export const bundleStudySite = () =>
  bundleAssets(studySiteAssets, (outdir) => [
    build({
      ...asPage,
      entryPoints: [
        ...['main.tsx', 'index.html', 'sandbox.html'].map((file) => `src/study/site/ui/${file}`),
        join(dashboardUi, 'icon.svg'),
      ],
      entryNames: '[name]',
      outdir,
    }),
    ...Object.entries(studySiteWorkers).map(([name, options]) => build({ ...forBrowsers, ...options, outfile: join(outdir, name) })),
  ])
