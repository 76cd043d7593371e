#!/usr/bin/env node
/**
 * Builds dist/. Each .ts file becomes one .js file, so `new URL('../actors/x.js', import.meta.url)` means the same in the sources and in
 * the package. Types are checked by `npm run lint`, not here.
 *
 *   node build.mjs                Rebuild what changed
 *   node build.mjs --to-run       The same, but an up-to-date package build will do
 *   node build.mjs --clean        Rebuild everything
 *   node build.mjs --only=modules Compile the changed files, and delete outdated bundles. `npm test` uses this for unit tests
 *   node build.mjs --only=mutants The same, and bundle the planted bugs
 *   node build.mjs --unbundled    Let actors load their modules one by one, so that coverage is measured per source file
 *   node build.mjs --package      Build what is published: with declarations, without tests and source maps
 *   node build.mjs --prepare      The same, but only when another project installs this checkout, as from a git URL
 *
 * The steps are in test/build/. They also rewrite code, and test/build/README.md lists how.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, realpathSync } from 'node:fs'
import { forPackage, has } from './test/build/project.mjs'
import { currentBuild, hasChangedDuringBuild } from './test/build/stamp.mjs'

const kinds = {
  '--only=modules': 'modules',
  '--only=mutants': 'mutants',
  '--unbundled': 'unbundled',
  '--package': 'package',
  '--prepare': 'package',
}
const flags = ['--to-run', '--clean', ...Object.keys(kinds)]
const unknown = process.argv.slice(2).find((word) => !flags.includes(word))
const chosen = Object.keys(kinds).filter(has)
if (unknown !== undefined || chosen.length > 1) {
  console.error(
    unknown === undefined ? `Cannot combine ${chosen.join(' and ')}.` : `Unknown argument "${unknown}". The flags are ${flags.join(', ')}.`,
  )
  process.exit(2)
}

// npm also runs `prepare` for `npm ci`, `npx` and `npm pack` in the checkout itself, possibly without development dependencies.
const npmProject = process.env.npm_config_local_prefix
if (has('--prepare') && npmProject && existsSync(npmProject) && realpathSync(npmProject) === realpathSync('.')) process.exit(0)

const kind = kinds[chosen[0]] ?? 'development'
const largerKinds = { modules: ['mutants', 'development'], mutants: ['development'] }[kind] ?? []
const accepted = [kind, ...largerKinds, ...(has('--to-run') ? ['package'] : [])]
if (has('--clean') || !accepted.includes(currentBuild())) {
  console.error(kind === 'modules' ? 'Compiling Troupe...' : forPackage ? "Building Troupe's package..." : 'Building Troupe...')
  await (await import('./test/build/steps.mjs')).runSteps(kind)
  if (hasChangedDuringBuild()) {
    console.error('A source changed during the build.')
    process.exitCode = spawnSync(process.execPath, process.argv.slice(1), { stdio: 'inherit' }).status ?? 1
  }
}
