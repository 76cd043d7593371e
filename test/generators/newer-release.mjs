#!/usr/bin/env node
/**
 * Generates src/kubernetes/api/generated/newer-release.ts, the types of a release that is newer than the tables, and adds its kinds and fields to
 * src/kubernetes/api/types. It needs only the release's Go types. REFERENCE is the tables' release as reference-data.mjs collects it. OLD and NEW are
 * folders with k8s.io's api, apimachinery, apiextensions-apiserver and kube-aggregator, at the tables' release and at the new one.
 * Each PACKAGE is a stable version that the release adds:
 *
 *   node test/generators/newer-release.mjs REFERENCE OLD NEW io.k8s.api.storagemigration.v1 && npm run format
 *
 * The same derivation runs on OLD first, and must reproduce every line of the tables that the new release changes.
 */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { deriveDefinitions } from './go-openapi.mjs'
import { readTables } from './table-lines.mjs'

const [reference, oldRoot, newRoot, ...packages] = process.argv.slice(2)
if (!newRoot) throw new Error('Usage: newer-release.mjs REFERENCE OLD NEW [PACKAGE...]')
const scratch = mkdtempSync(join(tmpdir(), 'troupe-newer-'))
process.on('exit', () => rmSync(scratch, { recursive: true }))
const published = JSON.parse(readFileSync(join(reference, 'swagger.json'), 'utf8')).definitions
const run = (cwd, name, ...args) =>
  execFileSync(process.execPath, [join(import.meta.dirname, name), ...args], { cwd, stdio: ['ignore', 'ignore', 'inherit'] })

/** Runs api-tables.mjs on the reference data, with its definitions replaced. */
function tablesOf(name, definitions, root) {
  const folder = join(scratch, name)
  mkdirSync(join(folder, 'openapi-v3'), { recursive: true })
  for (const file of ['discovery', 'protobuf-fields.json', 'table-columns.json'])
    cpSync(join(reference, file), join(folder, file), { recursive: true })
  writeFileSync(join(folder, 'swagger.json'), JSON.stringify({ definitions }))
  writeFileSync(join(folder, 'openapi-v3/all.json'), JSON.stringify({ components: { schemas: definitions } }))
  run(folder, 'api-tables.mjs', folder, resolve(root))
  return readTables(folder)
}

const definitions = deriveDefinitions(newRoot, published, packages)
const base = readTables('.')
const older = tablesOf('old', deriveDefinitions(oldRoot, published), oldRoot)
const newer = tablesOf('new', definitions, newRoot)

const inexact = [...base.types].filter(([key, line]) => older.types.get(key) !== line).map(([key]) => key)
console.log(`The derivation reproduces ${base.types.size - inexact.length} of ${base.types.size} types`)
const changed = (part) => [...newer[part]].filter(([key, line]) => older[part].get(key) !== line)
for (const [key] of changed('types'))
  if (inexact.includes(key)) throw new Error(`Cannot derive ${key}:\n${base.types.get(key)}\n${older.types.get(key)}`)

const packageOf = (text) => text.split(' ')[0]
const newTables = newer.tables.filter((table) => !base.tables.some((known) => packageOf(known) === packageOf(table)))
const isInNewTable = (key) => newTables.some((table) => packageOf(table) === packageOf(key))
const output = {
  types: Object.fromEntries(changed('types').filter(([key]) => !isInNewTable(key))),
  newTables,
  enums: Object.fromEntries(changed('enums')),
}
writeFileSync(
  'src/kubernetes/api/generated/newer-release.ts',
  `/** The types that the release after the tables' adds or changes. Made by test/generators/newer-release.mjs; do not edit. Notation: src/kubernetes/api/releases.ts. */
export const newerTypes = ${JSON.stringify(output, null, 2)}\n`,
)

/** A TypeScript type has the fields of both releases. A field that only one of them has is optional. */
function merged(name) {
  const [old, added] = [published[name], definitions[name]]
  if (!old || !added) return old ?? added
  return old.properties ? { ...old, properties: { ...old.properties, ...added.properties, ...old.properties } } : old
}
const names = new Set([...Object.keys(published), ...Object.keys(definitions)])
writeFileSync(
  join(scratch, 'both.json'),
  JSON.stringify({ definitions: Object.fromEntries([...names].map((name) => [name, merged(name)])) }),
)
run('.', 'api-types.mjs', join(scratch, 'both.json'))
