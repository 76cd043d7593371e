/** The order of the build's steps. */
import { existsSync, rmSync } from 'node:fs'
import { bundleDashboard, bundleStudySite } from './browser.mjs'
import { chunksStamp, hasChunks, mergeAllModules, mergeStartModules } from './chunks.mjs'
import { writeCommonJs } from './commonjs.mjs'
import { compile, removeOrphans } from './compile.mjs'
import { compressFiles } from './compress.mjs'
import { writeDeclarations } from './declarations.mjs'
import { copyContainerfile, writeBootstrapTemplates, writeDescriptions, writeMutants } from './derived-files.mjs'
import { bundleGrpc, bundleLibrary, lazyPackages } from './libraries.mjs'
import { isOwnModule } from './module-graph.mjs'
import { assertPresent, readPathReferences } from './path-references.mjs'
import { bundleProgram, programs } from './programs.mjs'
import { forPackage, has, sources } from './project.mjs'

/** Reports every failed step before it exits. */
async function finish(steps) {
  const failures = (await Promise.allSettled(steps)).filter(({ status }) => status === 'rejected')
  for (const { reason } of failures) console.error(String(reason))
  if (failures.length > 0) process.exit(1)
}

export async function runSteps() {
  // A package build has no source maps, so a later development build cannot reuse it.
  const lastWasPackage = !existsSync('dist/test')
  if (has('--clean') || forPackage || lastWasPackage) rmSync('dist', { recursive: true, force: true })
  if (has('--unbundled')) rmSync(chunksStamp, { force: true })
  await finish([...sources.map(compile), ...lazyPackages.map(bundleLibrary), bundleGrpc()])
  removeOrphans()
  copyContainerfile()
  // With --unbundled the next step requires modules that the templates import, and Node 20 cannot do both at once.
  await finish([writeMutants(), writeBootstrapTemplates()])
  await finish([
    ...programs.map(bundleProgram),
    bundleDashboard(),
    bundleStudySite(),
    writeDescriptions(),
    ...(forPackage ? [writeDeclarations()] : []),
  ])
  await finish([link()])
}

async function link() {
  if (!hasChunks()) {
    const references = readPathReferences()
    assertPresent(references)
    if (forPackage) await mergeAllModules(references.map(({ path }) => path).filter(isOwnModule))
    else if (!has('--unbundled')) await mergeStartModules()
  }
  await writeCommonJs()
  if (forPackage) compressFiles()
}
