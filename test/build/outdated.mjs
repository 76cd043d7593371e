/**
 * Deletes every bundle and other derived file that may be outdated, before anything is built. The steps then only write what is missing.
 * So a build that leaves out a step, or fails, cannot leave old code for a test to load.
 */
import { rmSync } from 'node:fs'
import { descriptionsFile } from './derived-files.mjs'
import { grpcBundle, lazyPackages, libraryOf } from './libraries.mjs'
import { dashboardAssets, filesIn, forPackage, has, outputOf, sources, studySiteAssets } from './project.mjs'
import { areOutputsIntact, hasChanged, lastBuild } from './stamp.mjs'

const remove = (path) => rmSync(path, { recursive: true, force: true })

/** Removes everything in `folders`, except `files` and the compiled modules whose sources still exist. */
function removeAllBut(folders, files) {
  const kept = new Set([...files, ...sources.flatMap((source) => [outputOf(source), outputOf(source, '.js.map')])])
  const parents = new Set([...kept].flatMap((file) => [...file.matchAll(/\//g)].map(({ index }) => file.slice(0, index))))
  for (const path of folders.flatMap(filesIn)) if (!kept.has(path) && !parents.has(path)) remove(path)
}

export function removeOutdated() {
  // A package build has no source maps, so a later development build cannot reuse it.
  if (has('--clean') || forPackage || lastBuild.kind === 'package' || hasChanged('tools')) return remove('dist')
  removeAllBut(['dist/test'], [])
  const product = ['dist/src', 'dist/actors']
  if (!areOutputsIntact) removeAllBut(product, [])
  else if (hasChanged('product') || has('--unbundled') !== lastBuild.isUnbundled)
    removeAllBut(product, [...lazyPackages.map(libraryOf), grpcBundle, descriptionsFile])
  if (hasChanged('browser')) for (const folder of [dashboardAssets, studySiteAssets]) remove(folder)
  if (hasChanged('apiTables')) remove(descriptionsFile)
}
