/** Bundles the dependencies that are not loaded from node_modules. */
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { build, transform } from 'esbuild'
import { bundling, compact, dirname, specifierOf, write } from './project.mjs'
import { withRealTime } from './real-time.mjs'
import { mustReplace } from './replacement.mjs'

/** Large libraries that few starts need. Each is bundled on its own. */
export const lazyPackages = ['yaml', 're2js']
export const libraryOf = (name) => `dist/src/libraries/${name}.cjs`

export async function bundleLibrary(name) {
  if (existsSync(libraryOf(name))) return
  await build({ ...bundling, ...compact, entryPoints: [name], outfile: libraryOf(name), format: 'cjs' })
}

/**
 * For a bundle in `dir` that defines requireOnUse(): an import of a lazy package loads nothing until one of its names is used. Synchronous
 * code cannot use import().
 */
export const loadOnUse = (dir) => ({
  name: 'load-on-use',
  setup(bundler) {
    const namespace = 'on-use'
    bundler.onResolve({ filter: new RegExp(`^(${lazyPackages.join('|')})$`) }, ({ path, kind }) =>
      kind === 'import-statement' ? { path, namespace } : undefined,
    )
    bundler.onLoad({ filter: /./, namespace }, ({ path }) => ({
      contents: `let loaded
        const load = () => requireOnUse('${specifierOf(dir, libraryOf(path))}')
        for (const name of ${JSON.stringify(Object.keys(createRequire(import.meta.url)(path)))})
          Object.defineProperty(exports, name, { enumerable: true, get: () => (loaded ??= load())[name] })`,
    }))
  },
})

/** The etcd client also runs on the caller's thread, so it imports a build of grpc-js with real timers. */
export const grpcBundle = 'dist/src/store/etcd/drivers/grpc-js.cjs'

export async function bundleGrpc() {
  if (existsSync(grpcBundle)) return
  const { outputFiles } = await build({
    ...bundling,
    entryPoints: ['@grpc/grpc-js'],
    ...withRealTime(dirname(grpcBundle)),
    write: false,
  })
  const code = mustReplace(outputFiles[0].text, 'new Date()', 'new Date(__realTime.now())', '@grpc/grpc-js')
  write(grpcBundle, (await transform(code, compact)).code)
}
