/** Troupe and the real kubectl read the same generated YAML files. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import fc from 'fast-check'
import t from 'tap'
import { exact, exactJson, parseExact } from '../../../src/api/codec/exact-json.js'
import { parseJsonStream } from '../../../src/api/codec/json-text.js'
import { parseYaml, parseYamlDocuments, YamlError } from '../../../src/api/codec/yaml.js'
import { toYaml } from '../../../src/api/codec/yaml-text.js'
import { kubectlPath, noKubectl } from '../../support/kubectl.js'
import { jsonValue, yamlSpec } from '../../support/yaml-samples.js'

const sampling = { seed: Number(process.env['TROUPE_SEED'] ?? 1), numRuns: 3_000 }
const refused = Symbol('refused')
const manifest = (spec: string, i: number) => `apiVersion: example.com/v1\nkind: Sample\nmetadata: {name: s${i}}\n${spec}`

/** kubectl goes on after a file that it refuses, so one run reads them all. */
function readByKubectl(specs: string[]) {
  const dir = mkdtempSync(join(tmpdir(), 'troupe-yaml-'))
  try {
    for (const [i, spec] of specs.entries()) writeFileSync(join(dir, `${i}.yaml`), manifest(spec, i))
    const args = ['label', '--local', '-f', dir, 'a=b', '-o', 'json']
    const { stdout } = spawnSync(kubectlPath() ?? 'kubectl', args, { encoding: 'utf8', maxBuffer: 2 ** 26 })
    const read = new Map(parseJsonStream(stdout).map(({ value }) => [value.metadata.name, exact(value.spec)]))
    return specs.map((_, i) => (read.has(`s${i}`) ? read.get(`s${i}`) : refused))
  } finally {
    rmSync(dir, { recursive: true })
  }
}

/** As it would be sent to the API server. */
const sent = (value: unknown) => parseExact(exactJson(value))

function readByTroupe(spec: string) {
  try {
    return sent(parseYamlDocuments(manifest(spec, 0))[0].value.spec)
  } catch (error) {
    if (error instanceof YamlError) return refused
    throw error
  }
}

function differences(specs: string[], actual: unknown[], expected: unknown[]) {
  const show = (value: unknown) => (value === refused ? 'a refusal' : exactJson(value))
  const different = specs.flatMap((spec, i) =>
    isDeepStrictEqual(actual[i], expected[i])
      ? []
      : [`${show(spec.replace(/^anchors.*\s+/, ''))}: ${show(actual[i])}, not ${show(expected[i])}`],
  )
  return different.sort((a, b) => a.length - b.length).slice(0, 10)
}

t.test('a file has the value that kubectl reads, or both refuse it', { skip: noKubectl() }, async (t) => {
  const specs = fc.sample(yamlSpec, sampling)
  const expected = readByKubectl(specs)
  const refusals = expected.filter((value) => value === refused).length
  t.ok(refusals > 0 && refusals < specs.length / 4, `kubectl refused ${refusals}`)
  t.strictSame(differences(specs, specs.map(readByTroupe), expected), [])
})

t.test('kubectl and Troupe read back what Troupe writes', { skip: noKubectl() }, async (t) => {
  const values = fc.sample(jsonValue, sampling)
  const specs = values.map((spec) => toYaml({ spec }))
  const expected = values.map(sent)
  t.strictSame(differences(specs, readByKubectl(specs), expected), [])
  t.strictSame(differences(specs, specs.map(readByTroupe), expected), [])
  const asBodies = specs.map((spec) => sent(parseYaml(spec).value.spec))
  t.strictSame(differences(specs, asBodies, expected), [])
})
