/** Checks manifests on this thread. */
import { setMaxListeners } from 'node:events'
import { readFileSync } from 'node:fs'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { runManifestCheck } from '../../../src/finders/manifests/check.js'
import { rehearse as rehearseOnce } from '../../../src/finders/manifests/scenario.js'
import { parseManifestText } from '../../../src/kubernetes/client/manifest-text.js'

setMaxListeners(0)

export const fixture = (name: string): string =>
  readFileSync(new URL(`../../../../test/finders/manifests/fixtures/${name}.yaml`, import.meta.url), 'utf8')

/** A fixture's repair removes the lines that end in `#-`, and enables those that start with `#+`. */
export const repaired = (text: string): string => text.replace(/.*#-\n/g, '').replaceAll('#+ ', '')

const read = (input, file) =>
  parseManifestText(typeof input === 'string' ? input : input.map((one) => JSON.stringify(one)).join('\n---\n'), file)

export async function rehearse(input, { upgradeTo = undefined, takesNoShortcuts = false, ...options } = {}) {
  const result = await runManifestCheck({
    manifests: read(input, 'app.yaml'),
    upgradeTo: upgradeTo && read(upgradeTo, 'next.yaml'),
    seeds: 1,
    concurrency: 1,
    execute: (spec) => rehearseOnce(structuredClone({ ...spec, rehearsal: { ...spec.rehearsal, takesNoShortcuts } }), { turn: nextTurn }),
    ...options,
  })
  const [found, noted] = [result.findings, result.notes].map((all) => all.map(({ rule, object }) => `${rule} ${object.name}`).sort())
  return { ...result, found: result.outcome === 'inconclusive' ? result.notChecked : found, noted }
}
