/** Bundles the dependencies that are not loaded from node_modules. */
import http from 'node:http'
import { createRequire } from 'node:module'
import { build, transform } from 'esbuild'
import { bundling, compact, dirname, modifiedAt, scriptModifiedAt, specifierOf, write } from './project.mjs'
import { withRealTime } from './real-time.mjs'
import { mustReplace } from './replacement.mjs'

/** Large libraries that few starts need. Each is bundled on its own. */
export const lazyPackages = ['yaml', 're2js']
export const lazyBuiltins = ['child_process', 'crypto', 'dgram', 'dns/promises', 'http', 'http2', 'https', 'net'].map(
  (name) => `node:${name}`,
)
export const libraryOf = (name) => `dist/src/libraries/${name}.cjs`

export async function bundleLibrary(name) {
  if (modifiedAt(libraryOf(name)) >= Math.max(scriptModifiedAt, modifiedAt('package-lock.json'))) return
  await build({ ...bundling, ...compact, entryPoints: [name], outfile: libraryOf(name), format: 'cjs' })
}

/**
 * For a bundle in `dir` that defines requireOnUse(): an import of these modules loads nothing until one of its names is used. Synchronous
 * code cannot use import().
 */
export const loadOnUse = (dir, names) => ({
  name: 'load-on-use',
  setup(bundler) {
    const namespace = 'on-use'
    bundler.onResolve({ filter: new RegExp(`^(${names.join('|')})$`) }, ({ path, kind }) =>
      kind === 'import-statement' ? { path, namespace } : undefined,
    )
    bundler.onLoad({ filter: /./, namespace }, ({ path }) => ({
      contents: `let loaded
        const load = () => requireOnUse('${path.startsWith('node:') ? path : specifierOf(dir, libraryOf(path))}')
        for (const name of ${JSON.stringify(Object.keys(createRequire(import.meta.url)(path)))})
          Object.defineProperty(exports, name, { enumerable: true, get: () => (loaded ??= load())[name] })`,
    }))
  },
})

/**
 * For a bundle that defines requireOnUse(). An import of node:http reads all its exports, and from Node 22 on, the getter of WebSocket loads
 * undici. The other names are still read at once, so that a test's later HTTP mocks do not intercept Troupe's requests.
 */
export const httpWithoutUndici = {
  name: 'http-without-undici',
  setup(bundler) {
    const namespace = 'without-getters'
    const names = Object.keys(http).filter((name) => !Object.getOwnPropertyDescriptor(http, name).get)
    bundler.onResolve({ filter: /^node:http$/ }, ({ path, kind }) => (kind === 'import-statement' ? { path, namespace } : undefined))
    bundler.onLoad({ filter: /./, namespace }, () => ({
      contents: `const http = requireOnUse('node:http'); export default http; export const { ${names} } = http`,
    }))
  },
}

/** The etcd client also runs on the caller's thread, so it imports a build of grpc-js with real timers. */
export const grpcBundle = 'dist/src/etcd/drivers/grpc-js.cjs'

export async function bundleGrpc() {
  if (modifiedAt(grpcBundle) >= Math.max(scriptModifiedAt, modifiedAt('package-lock.json'))) return
  const { outputFiles } = await build({
    ...bundling,
    entryPoints: ['@grpc/grpc-js'],
    ...withRealTime(dirname(grpcBundle)),
    write: false,
  })
  const code = mustReplace(outputFiles[0].text, 'new Date()', 'new Date(__realTime.now())', '@grpc/grpc-js')
  write(grpcBundle, (await transform(code, compact)).code)
}
