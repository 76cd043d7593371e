/** Writes the files in dist/ that have no TypeScript source of their own. */
import { existsSync, readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { transpile } from './compile.mjs'
import { forPackage, outputOf, write } from './project.mjs'

/** A patch that does not apply fails a package build. A development build only warns, so that the other tests can run meanwhile. */
export async function writeMutants() {
  const target = 'dist/src/cluster/sim/mutants/patched.mjs'
  if (existsSync(target)) return
  const { code, problems } = await (await import('./mutants.mjs')).bundleMutants(transpile)
  if (forPackage && problems.length > 0) throw new Error(problems.join('\n'))
  for (const problem of problems) console.error(`Warning: ${problem}`)
  write(target, code)
}

export const descriptionsFile = 'dist/src/kubernetes/api/generated/descriptions.json.gz'

/** The text that `kubectl explain` prints is Kubernetes' own, so it comes from an installed package and is not kept in the sources. */
export async function writeDescriptions() {
  if (!existsSync(descriptionsFile)) (await import('./descriptions.mjs')).writeDescriptions(descriptionsFile)
}

export async function writeBootstrapTemplates() {
  const target = 'dist/src/kubernetes/apiserver/bootstrap/templates.json.gz'
  if (existsSync(target)) return
  const { bootstrapTemplates } = await import('../../dist/src/kubernetes/apiserver/bootstrap/templates.js')
  write(target, gzipSync(JSON.stringify(bootstrapTemplates())))
}

/** `troupe up --in` builds its image from this file. */
export function copyContainerfile() {
  const source = 'src/cli/container/Containerfile'
  if (!existsSync(outputOf(source))) write(outputOf(source), readFileSync(source, 'utf8').replaceAll('\r\n', '\n'))
}
