/** The classification of Flux's fields and the rules of its CRDs, compared with upstream's checkouts. */
import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'
import { violationsOf } from '../../../src/finders/manifests/gitops/flux-schema.js'
import { fluxKinds, fluxMarks } from '../../../src/finders/manifests/gitops/support/flux.js'
import { definitionsIn, noSource, sourcePath } from '../../oracle/gitops/upstream.js'
import { supportOf, unclassified } from './classification.js'

const controllers = ['kustomize-controller', 'helm-controller', 'source-controller']

/** Each classified kind of these checkouts, with the schema of its spec. */
const kindsIn = (...checkouts) =>
  checkouts
    .flatMap((name) => definitionsIn(`${name}/config/crd/bases`))
    .flatMap(({ spec: { group, names, versions } }) => {
      const { name, schema } = versions.find(({ storage }) => storage)
      const classification = fluxKinds[`${group}/${names.kind}`]
      const head = { apiVersion: `${group}/${name}`, kind: names.kind }
      return classification ? { head, classification, schema: schema.openAPIV3Schema.properties.spec } : []
    })

function leavesOf({ items, properties }, path) {
  if (items) return leavesOf(items, path)
  return properties ? Object.entries(properties).flatMap(([key, one]) => leavesOf(one, `${path}.${key}`)) : [path]
}

for (const checkout of [...controllers, 'source-watcher', 'flux-operator'])
  t.test(`every field of ${checkout} is classified`, { skip: noSource(checkout) }, async (t) => {
    const kinds = kindsIn(checkout)
    t.ok(kinds.length > 0)
    for (const { head, classification, schema } of kinds) {
      const fields = leavesOf(schema, 'spec')
      const names = [...classification.entries.keys()].map((name) => name.split('=')[0])
      const invented = names.filter((name) => !fields.some((field) => `${field}.`.startsWith(`${name}.`)))
      t.strictSame({ unclassified: unclassified(classification, fields), invented }, { unclassified: [], invented: [] }, head.kind)
      const unsupported = fields.filter((field) => supportOf(classification, field) === 'unsupported')
      t.comment(`${head.kind}: ${unsupported.length} of ${fields.length} fields are unsupported`)
    }
  })

t.test("every label and annotation in the controllers' source is classified", { skip: noSource(...controllers, 'pkg') }, async (t) => {
  const marksIn = (folder, group) =>
    readdirSync(sourcePath(folder), { recursive: true, encoding: 'utf8' })
      .filter((file) => /(?<!_test)\.go$/.test(file))
      .flatMap((file) => {
        const text = readFileSync(sourcePath(folder, file), 'utf8')
        const composed = text.matchAll(/"%s\/(\w+)", \w+\.GroupVersion\.Group|GroupVersion\.Group ?\+ ?"\/(\w+)"/g)
        const whole = text.match(/(?<=")(reconcile|(kustomize|helm)\.toolkit)\.fluxcd\.io\/(?!v\d)\w+(?=")/g) ?? []
        return [...whole, ...[...composed].map(([, a, b]) => `${group}.toolkit.fluxcd.io/${a ?? b}`)]
      })
  const marks = [
    ...['kustomize-controller/internal', 'pkg/kustomize', 'pkg/apis/meta'].flatMap((folder) => marksIn(folder, 'kustomize')),
    ...['helm-controller/internal', 'helm-controller/api'].flatMap((folder) => marksIn(folder, 'helm')),
  ]
  t.ok(marks.includes('kustomize.toolkit.fluxcd.io/prune') && marks.includes('helm.toolkit.fluxcd.io/driftDetection'))
  t.strictSame(unclassified(fluxMarks, marks), [])
})

/** A valid value with every field set. `choice` selects among the values of each enumeration. */
function sampleOf({ type, items, properties, pattern, enum: values }, choice) {
  if (values) return values[choice % values.length]
  if (items) return [sampleOf(items, choice)]
  if (type === 'string') return ['1m', 'https://example.com', 'oci://example.com'].find((one) => new RegExp(pattern ?? '').test(one)) ?? 'a'
  const fields = Object.entries(properties ?? {}).map(([key, one]) => [key, sampleOf(one, choice)])
  return { boolean: true, integer: 1 }[type] ?? Object.fromEntries(fields)
}

t.test('the rules of the CRDs refuse no valid field, and notice a wrong type in each', { skip: noSource(...controllers) }, async (t) => {
  for (const { head, schema } of kindsIn(...controllers)) {
    const fieldsRefusedIn = (spec) => violationsOf({ ...head, metadata: { name: 'a' }, spec }).flatMap(({ field }) => field.slice(1, 2))
    for (const choice of [0, 1, 2, 3]) t.strictSame(fieldsRefusedIn(sampleOf(schema, choice)), [], head.kind)
    const keys = Object.keys(schema.properties)
    t.strictSame(fieldsRefusedIn(Object.fromEntries(keys.map((key) => [key, 0.5]))), keys, head.kind)
    t.strictSame(fieldsRefusedIn({}).sort(), schema.required?.toSorted() ?? [], head.kind)
  }
})
