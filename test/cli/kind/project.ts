/** Creates a project directory whose shell commands find Troupe's `kind` command first on their PATH. */
import { docExamples } from '../../support/doc-examples.js'

export async function kindProject(t, env = {}) {
  const { dir, sh: plain } = docExamples(t, 'docs/guides/from-kind.md', { TROUPE_REGISTRY_MIRRORS: '*=off', ...env })
  const folder = (await plain('troupe kind')).stdout.trim()
  const sh = (script: string, code = 0) => plain(`export PATH=${folder}:$PATH\n${script}`, code)
  return {
    dir,
    folder,
    sh,
    out: async (script: string) => (await sh(script)).stdout,
    errorOf: async (script: string, code = 1) => (await sh(script, code)).stderr,
  }
}
