/** Writes the files in dist/ that have no TypeScript source of their own. */
import { existsSync, readFileSync } from 'node:fs'
import { transpile } from './compile.mjs'
import { forPackage, modifiedAt, newest, outputOf, write } from './project.mjs'

/** A patch that does not apply fails a package build. A development build only warns, so that the other tests can run meanwhile. */
export async function writeMutants() {
  const target = 'dist/src/sim/mutants/patched.mjs'
  if (modifiedAt(target) >= newest) return
  const { code, problems } = await (await import('./mutants.mjs')).bundleMutants(transpile)
  if (forPackage && problems.length > 0) throw new Error(problems.join('\n'))
  for (const problem of problems) console.error(`Warning: ${problem}`)
  write(target, code)
}

/** The text that `kubectl explain` prints is Kubernetes' own, so it comes from an installed package and is not kept in the sources. */
export async function writeDescriptions() {
  const target = 'dist/src/api/generated/descriptions.json.gz'
  if (!existsSync(target)) (await import('./descriptions.mjs')).writeDescriptions(target)
}

export async function writeBootstrapTemplates() {
  const target = 'dist/src/apiserver/bootstrap/templates.json'
  if (modifiedAt(target) >= newest) return
  write(target, JSON.stringify((await import('../../dist/src/apiserver/bootstrap/templates.js')).bootstrapTemplates()))
}

/** `troupe up --in` builds its image from this file. */
export function copyContainerfile() {
  const source = 'src/container/Containerfile'
  if (modifiedAt(outputOf(source)) < modifiedAt(source)) write(outputOf(source), readFileSync(source, 'utf8').replaceAll('\r\n', '\n'))
}
