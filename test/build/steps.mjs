/** The order of the build's steps. */
import { bundleDashboard, bundleStudySite } from './browser.mjs'
import { hasChunks, mergeAllModules, mergeStartModules } from './chunks.mjs'
import { writeCommonJs } from './commonjs.mjs'
import { compile, compiledModules } from './compile.mjs'
import { compressFiles } from './compress.mjs'
import { writeDeclarations } from './declarations.mjs'
import { copyContainerfile, writeBootstrapTemplates, writeDescriptions, writeMutants } from './derived-files.mjs'
import { bundleGrpc, bundleLibrary, lazyPackages } from './libraries.mjs'
import { isOwnModule } from './module-graph.mjs'
import { removeOutdated } from './outdated.mjs'
import { assertPresent, readPathReferences } from './path-references.mjs'
import { bundleProgram, programs } from './programs.mjs'
import { forPackage, has, sources } from './project.mjs'
import { recordBuild } from './stamp.mjs'

/** Reports every failed step before it exits. */
async function finish(steps, beforeExit) {
  const failures = (await Promise.allSettled(steps)).filter(({ status }) => status === 'rejected')
  if (failures.length === 0) return
  for (const { reason } of failures) console.error(String(reason))
  beforeExit?.()
  process.exit(1)
}

export async function runSteps(kind) {
  removeOutdated()
  // removeOutdated() deletes the chunks when the product's code changes. If they remain, only tests are compiled, so that the modules that
  // re-export from chunks are not overwritten.
  const candidates = hasChunks() ? sources.filter((source) => source.startsWith('test/')) : sources
  await finish([...lazyPackages.map(bundleLibrary), bundleGrpc(), writeDescriptions()])
  // After a syntax error, the next development build only has to compile the corrected file.
  await finish(candidates.map(compile), () => forPackage || recordBuild('failed', compiledModules))
  if (kind === 'mutants') await finish([writeMutants()])
  else if (kind !== 'modules') await bundle()
  recordBuild(kind, compiledModules)
}

async function bundle() {
  copyContainerfile()
  // With --unbundled the next step requires modules that the templates import, and Node 20 cannot do both at once.
  await finish([writeMutants(), writeBootstrapTemplates()])
  await finish([...programs.map(bundleProgram), bundleDashboard(), bundleStudySite(), ...(forPackage ? [writeDeclarations()] : [])])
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
