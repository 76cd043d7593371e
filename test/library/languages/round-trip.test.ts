/** Checks the API of Kubernetes 1.37 against its released clients: client-go 0.37 and the Python client 37. */

import { execFile, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { decodeValue } from '../../../src/kubernetes/api/codec/decode.js'
import { toWire } from '../../../src/kubernetes/api/codec/encode.js'
import { decodeProtobuf, encodeProtobuf } from '../../../src/kubernetes/api/codec/protobuf.js'
import { apiVersionOf } from '../../../src/kubernetes/api/meta/object.js'
import { builtinRegistry } from '../../../src/kubernetes/api/registry.js'
import { samplesOf } from '../../oracle/seeded/samples.js'
import { startCluster } from '../../support/cluster.js'
import { podSpec } from '../../support/manifests.js'
import { newerSamples } from '../../support/newer-samples.js'

const timeout = 1_800_000
t.setTimeout(timeout)
const needs = (program, ...args) => ({
  timeout,
  skip: !process.env['TROUPE_REQUIRE_TOOLS'] && spawnSync(program, args).status !== 0 && `${program} is missing`,
})
const go = process.env['TROUPE_GO'] ?? 'go'
const source = join(import.meta.dirname, '../../../../test/library/languages/round-trip')
const scratch = mkdtempSync(join(tmpdir(), 'troupe-round-trip-'))
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }))

const kubernetesVersion = '1.37'
const kinds = builtinRegistry({ kubernetesVersion }).kinds()
const nameOf = (kind) => `${apiVersionOf(kind)} ${kind.kind}`
const namesWith = (verb) => kinds.flatMap((kind) => (kind.verbs.includes(verb) ? nameOf(kind) : [])).sort()

/** Without controllers, only the clients change the objects. */
const cluster = await startCluster(t, { runtime: 'sim', nodes: 0, replicas: 1, kubernetesVersion, disable: ['controllers', 'scheduler'] })
await cluster.client.create({ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default' } })

/** Returns the JSON lines that the program prints. */
async function run(program, args, input = '') {
  const env = { ...process.env, KUBECONFIG: cluster.kubeconfigPath, CGO_ENABLED: '0', GOFLAGS: '-gcflags=all=-dwarf=false' }
  const running = promisify(execFile)(program, args, { cwd: source, env, maxBuffer: 2 ** 26 })
  running.child.stdin.end(input)
  return (await running).stdout.split('\n').flatMap((line) => (line ? JSON.parse(line) : []))
}

/** The paths of the schema's fields that the value lacks. A recursive type is checked to its second level. */
function absent(value, type, path = '', parents = []) {
  if (type.type === 'list' || type.type === 'map') return absent(Object.values(value)[0], type.items ?? type.values, path, parents)
  if (type.type !== 'object' || parents.includes(type.object)) return []
  return [...type.object.fields.values()].flatMap(({ name, type: inner, protobuf }) => {
    if (!protobuf) return []
    return value[name] === undefined ? `${path}.${name}` : absent(value[name], inner, `${path}.${name}`, [...parents, type.object])
  })
}

await t.test('Go', needs(go, 'version'), async (t) => {
  const program = join(scratch, 'round-trip')
  await run(go, ['build', '-buildvcs=false', '-o', program, '.'])

  await t.test('every field of every served kind has the same name, type and protobuf number', async (t) => {
    const filled = await run(program, ['filled'])
    t.equal(filled.length, kinds.length)
    for (const kind of kinds) {
      const { json, protobuf } = filled.find(({ json }) => `${json.apiVersion} ${json.kind}` === nameOf(kind))
      const { object, strict } = decodeValue(json, kind.schema)
      const { apiVersion, kind: name } = json
      const decoded = decodeProtobuf.message(decodeProtobuf.envelope(Buffer.from(protobuf, 'base64')).raw, kind.schema)
      t.strictSame(
        {
          unknown: strict,
          absent: absent(json, { type: 'object', object: kind.schema }),
          fromJson: toWire(object, kind.schema),
          fromProtobuf: toWire({ ...decoded, apiVersion, kind: name }, kind.schema),
          protobuf: Buffer.from(encodeProtobuf(object, kind.schema, json)).toString('base64'),
        },
        { unknown: [], absent: [], fromJson: json, fromProtobuf: json, protobuf },
        nameOf(kind),
      )
    }
  })

  await t.test('an informer syncs and follows changes through one compressed watch list', async (t) => {
    t.same(
      await run(program, ['inform']),
      [0, 3].map((initial) => ({ initial, requests: 1, compressed: true })),
    )
  })

  await t.test('an object of every kind is created, read, listed, watched and updated in JSON and protobuf', async (t) => {
    const builtIn = samplesOf(kubernetesVersion).filter(({ kind }) => !kind.versions)
    const metadata = { name: 'bound' }
    const binding = [
      { apiVersion: 'v1', kind: 'Pod', metadata, spec: podSpec() },
      { apiVersion: 'v1', kind: 'Binding', metadata, target: { name: 'n' } },
    ]
    // A quota or a limit range would reject the samples after it.
    const isLimit = ({ kind }) => ['LimitRange', 'ResourceQuota'].includes(kind)
    const objects = [...builtIn.map(({ object }) => object), ...(await newerSamples()), ...binding].sort(
      (a, b) => Number(isLimit(a)) - Number(isLimit(b)),
    )
    const named = objects.map((object, i) =>
      JSON.stringify(object)
        .replaceAll('NAME', `sample${i}`)
        .replaceAll('ADDRESS', '10.9.8.7')
        .replace(/"namespace":"(events|localsubjectaccessreviews)"/, '"namespace":"default"'),
    )
    const results = await run(program, ['send'], `[${named}]`)
    t.strictSame(
      results.filter(({ error }) => error),
      [],
    )
    t.strictSame([...new Set(results.map(({ kind }) => kind))].sort(), namesWith('create'))
  })
})

await t.test('Python lists every kind, and writes its objects back unchanged', needs('python3', '-c', 'import ensurepip'), async (t) => {
  await run('python3', ['-m', 'venv', scratch])
  await run(join(scratch, 'bin/pip'), ['install', '-q', '--no-compile', 'kubernetes==37.0.3'])
  const results = await run(join(scratch, 'bin/python'), ['round_trip.py'])
  t.strictSame(results.map(({ kind }) => kind).sort(), namesWith('list'))
  t.strictSame(
    results.filter(({ changed }) => changed.length > 0),
    [],
  )
})
