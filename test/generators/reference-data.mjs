#!/usr/bin/env node
/**
 * Collects one release's reference data, which the other generators read, from a checkout of kubernetes/kubernetes. It copies the
 * published OpenAPI, discovery and RBAC documents, and derives protobuf-fields.json and table-columns.json from the source:
 *
 *   node test/generators/reference-data.mjs KUBERNETES PATH/k8s-1.36
 */
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'

const [source, out] = process.argv.slice(2)
if (!out) throw new Error('Usage: reference-data.mjs KUBERNETES OUTPUT_DIRECTORY')

/** Returns each message's fields as [name, number, type, label], by the message's full name. */
function protobufFields(staging) {
  const files = readdirSync(staging, { recursive: true }).filter((path) => basename(path) === 'generated.proto')
  const messages = files.flatMap((path) => {
    const text = readFileSync(join(staging, path), 'utf8').replace(/^\s*\/\/.*$/gm, '')
    const [, pkg] = /^package ([\w.]+);/m.exec(text)
    return [...text.matchAll(/^message (\w+) \{([^}]*)\}/gm)].map(([, name, body]) => {
      const fields = [...body.matchAll(/(?:(optional|repeated) )?(map<[^>]+>|[\w.]+) (\w+) = (\d+);/g)]
      return [
        `${pkg}.${name}`,
        { fields: fields.map(([, label = '', type, field, number]) => [field, +number, type.replace(' ', ''), label]) },
      ]
    })
  })
  return Object.fromEntries(messages.sort(([a], [b]) => (a < b ? -1 : 1)))
}

/** Returns the column lists by their Go variable, and the pairs of variable and print function. */
function tableColumns(printers) {
  const text = readFileSync(printers, 'utf8')
  const columns = {}
  // A list is one literal, or a literal and later appends.
  for (const [, name, body] of text.matchAll(
    /^\t+(\w+) :?= (?:append\(\w+, )?(?:\[\])?metav1\.TableColumnDefinition(\{[\s\S]*?\}(?:\.\.\.)?\)?)$(?<!,)/gm,
  ))
    for (const [entry] of body.replace(/Description:.*/g, '').matchAll(/Name: [^{}]*/g)) {
      const quoted = (key) => new RegExp(`${key}: +"([^"]*)"`).exec(entry)?.[1] ?? ''
      const priority = Number(/Priority: +(\d+)/.exec(entry)?.[1] ?? 0)
      columns[name] = [...(columns[name] ?? []), { name: quoted('Name'), type: quoted('Type'), format: quoted('Format'), priority }]
    }
  return { columns, handlers: [...text.matchAll(/h\.TableHandler\((\w+), (\w+)\)/g)].map(([, name, print]) => [name, print]) }
}

mkdirSync(out, { recursive: true })
const copies = {
  'swagger.json': 'api/openapi-spec/swagger.json',
  'openapi-v3': 'api/openapi-spec/v3',
  discovery: 'api/discovery',
  'rbac-bootstrap': 'plugin/pkg/auth/authorizer/rbac/bootstrappolicy/testdata',
}
for (const [to, from] of Object.entries(copies)) cpSync(join(source, from), join(out, to), { recursive: true })
const write = (file, value) => writeFileSync(join(out, file), `${JSON.stringify(value, null, 1)}\n`)
write('protobuf-fields.json', protobufFields(join(source, 'staging/src/k8s.io')))
write('table-columns.json', tableColumns(join(source, 'pkg/printers/internalversion/printers.go')))
