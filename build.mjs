#!/usr/bin/env node
/**
 * Builds dist/. Each .ts file becomes one .js file, so `new URL('../actors/x.js', import.meta.url)` means the same in the sources and in
 * the package. Types are checked by `npm run lint`, not here.
 *
 *   node build.mjs             Rebuild what changed
 *   node build.mjs --to-run    The same, but an up-to-date package build will do
 *   node build.mjs --clean     Rebuild everything
 *   node build.mjs --unbundled Let actors load their modules one by one, so that coverage is measured per source file
 *   node build.mjs --package   Build what is published: with declarations, without tests and source maps
 *   node build.mjs --prepare   The same, but only when another project installs this checkout, as from a git URL
 *
 * The steps are in test/build/. They also rewrite code, and docs/contributing.md lists how.
 */
import { existsSync, realpathSync } from 'node:fs'
import { forPackage, has } from './test/build/project.mjs'
import { currentBuild, recordBuild } from './test/build/stamp.mjs'

const flags = ['--to-run', '--clean', '--unbundled', '--package', '--prepare']
const unknown = process.argv.slice(2).find((word) => !flags.includes(word))
if (unknown !== undefined || (forPackage && has('--unbundled'))) {
  console.error(
    unknown === undefined ? 'A package cannot be --unbundled.' : `Unknown argument "${unknown}". The flags are ${flags.join(', ')}.`,
  )
  process.exit(2)
}

// npm also runs `prepare` for `npm ci`, `npx` and `npm pack` in the checkout itself, possibly without development dependencies.
const npmProject = process.env.npm_config_local_prefix
if (has('--prepare') && npmProject && existsSync(npmProject) && realpathSync(npmProject) === realpathSync('.')) process.exit(0)

const kind = forPackage ? 'package' : has('--unbundled') ? 'unbundled' : 'development'
const accepted = has('--to-run') ? [kind, 'package'] : [kind]
if (has('--clean') || !accepted.includes(currentBuild())) {
  console.error(forPackage ? "Building Troupe's package..." : 'Building Troupe...')
  await (await import('./test/build/steps.mjs')).runSteps()
  recordBuild(kind)
}
